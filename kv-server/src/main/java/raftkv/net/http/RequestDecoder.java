package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpDecoderConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaderNames;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMessage;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequestDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Netty's request parser, with the checks of RFC 9112 that it leaves to its user. A proxy must not
 * be able to read another length, path or host from a request than this node does.
 */
final class RequestDecoder extends HttpRequestDecoder {

  /** The characters of a host and port (RFC 3986, section 3.2). */
  private static final Pattern HOST = Pattern.compile("[\\w.~%!$&'()*+,;=:\\[\\]-]*");

  private final HttpConnection connection;

  RequestDecoder(HttpLimits limits, HttpConnection connection) {
    super(
        new HttpDecoderConfig()
            .setMaxInitialLineLength(limits.headerBytes())
            .setMaxHeaderSize(limits.headerBytes()));
    this.connection = connection;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws Exception {
    if (connection.isDiscarding()) {
      in.skipBytes(in.readableBytes());
    } else {
      connection.onBytes();
      super.decode(context, in, out);
    }
  }

  @Override
  protected void handleTransferEncodingChunkedWithContentLength(HttpMessage message) {
    throw new IllegalArgumentException("both Transfer-Encoding and Content-Length");
  }

  /** Whether the request has one valid Host header, or none in HTTP/1.0. */
  static boolean hasValidHost(HttpRequest request) {
    List<String> hosts = request.headers().getAll(HttpHeaderNames.HOST);
    return hosts.isEmpty()
        ? request.protocolVersion().equals(HttpVersion.HTTP_1_0)
        : hosts.size() == 1 && HOST.matcher(hosts.get(0)).matches();
  }

  /**
   * Returns null unless the target is a path, an HTTP URL, or the {@code *} of OPTIONS. The host of
   * a URL replaces the Host header.
   */
  static @Nullable Request requestOf(HttpRequest head) {
    if (head.uri().equals("*") && head.method().equals(HttpMethod.OPTIONS)) {
      return new Request(head.method().name(), "*", "", head.headers());
    }
    boolean isPath = head.uri().startsWith("/");
    URI target;
    try {
      // On its own, the path //a/b would be parsed as a host and a path.
      target = new URI(isPath ? "http://host" + head.uri() : head.uri());
    } catch (URISyntaxException malformed) {
      return null;
    }
    String scheme = target.getScheme();
    String host = target.getRawAuthority();
    if (!("http".equalsIgnoreCase(scheme) || "https".equalsIgnoreCase(scheme))
        || host == null
        || !HOST.matcher(host).matches()
        || target.getRawFragment() != null) {
      return null;
    }
    if (!isPath) {
      head.headers().set(HttpHeaderNames.HOST, host);
    }
    String path = target.getPath().isEmpty() ? "/" : target.getPath();
    String query = Objects.requireNonNullElse(target.getRawQuery(), "");
    return new Request(head.method().name(), path, query, head.headers());
  }

  /** Whether the request has no transfer coding, or just "chunked" in a version that has it. */
  static boolean hasClearFraming(HttpRequest request) {
    List<String> codings = request.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING);
    return codings.isEmpty()
        || (codings.size() == 1
            && codings.get(0).equalsIgnoreCase("chunked")
            && request.protocolVersion().equals(HttpVersion.HTTP_1_1));
  }
}
