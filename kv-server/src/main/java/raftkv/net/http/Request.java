package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.QueryStringDecoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The head of a request.
 *
 * @param path decoded, without the query
 * @param query as it was sent; empty if there is none
 */
public record Request(String method, String path, String query, HttpHeaders headers) {

  /** The first value of a header, or null. */
  public @Nullable String header(String name) {
    return headers.get(name);
  }

  /** Whether the query has a parameter with this value. */
  public boolean hasParameter(String name, String value) {
    return parameter(name).contains(value);
  }

  /** The values of a query parameter. Without "=", its value is the empty string. */
  public List<String> parameter(String name) {
    return new QueryStringDecoder(query, false).parameters().getOrDefault(name, List.of());
  }

  /** Whether the method is GET or HEAD. */
  public boolean isRead() {
    return method.equals("GET") || method.equals("HEAD");
  }
}
