package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.handler.codec.DateFormatter;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.util.Date;
import java.util.List;

/**
 * The head of a response. None of it may come from the request: it is written unescaped.
 *
 * @param type the content type
 * @param headers further header lines, such as "Allow: POST"
 */
public record Head(int status, String type, List<String> headers) {

  /** A head without further headers. */
  public Head(int status, String type) {
    this(status, type, List.of());
  }

  /** The head on the wire, with the lines that frame the body. */
  Content encode(long wallMillis, String framing) {
    StringBuilder text = new StringBuilder(256);
    text.append("HTTP/1.1 ").append(HttpResponseStatus.valueOf(status));
    text.append("\r\nContent-Type: ").append(type);
    text.append("\r\nX-Content-Type-Options: nosniff\r\nCache-Control: no-store\r\n");
    text.append("Date: ")
        .append(DateFormatter.format(Date.from(Instant.ofEpochMilli(wallMillis))))
        .append("\r\n");
    headers.forEach(line -> text.append(line).append("\r\n"));
    return Content.of(text.append(framing).append("\r\n").toString());
  }
}
