package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** An HTTP/1.1 client that sends any header, shows chunks, and reads only when asked to. */
final class RawHttp implements AutoCloseable {

  private final Socket socket;
  private final InputStream in;

  /** A response. The body of a stream is its chunks, joined. */
  record Response(int status, List<String> headers, String body) {
    JsonObject json() {
      return JsonParser.parseString(body).getAsJsonObject();
    }
  }

  RawHttp(int port) throws IOException {
    this(new Socket(InetAddress.getLoopbackAddress(), port));
  }

  RawHttp(Socket socket) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(60_000);
    this.in = new BufferedInputStream(socket.getInputStream());
  }

  Response post(String path, String body, String... headers) throws IOException {
    return send("POST " + path, body, headers).response();
  }

  Response get(String path, String... headers) throws IOException {
    return send("GET " + path, "", headers).response();
  }

  RawHttp send(String methodAndPath, String body, String... headers) throws IOException {
    StringBuilder request = new StringBuilder(methodAndPath).append(" HTTP/1.1\r\n");
    if (Stream.of(headers).noneMatch(header -> header.startsWith("Host:"))) {
      request.append("Host: localhost\r\n");
    }
    for (String header : headers) {
      request.append(header).append("\r\n");
    }
    request.append("Content-Length: ").append(body.getBytes(StandardCharsets.UTF_8).length);
    request.append("\r\n\r\n").append(body);
    return send(request.toString());
  }

  /** Sends any part of a request. */
  RawHttp send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    return this;
  }

  /** Closes the sending half of the connection. */
  RawHttp halfClose() throws IOException {
    socket.shutdownOutput();
    return this;
  }

  /** Waits for the next byte, and returns whether the connection was closed instead. */
  boolean isClosedByServer() throws IOException {
    return in.read() < 0;
  }

  Response response() throws IOException {
    Response head = head();
    StringBuilder body = new StringBuilder();
    for (String header : head.headers()) {
      if (header.startsWith("Content-Length: ")) {
        body.append(text(Integer.parseInt(header.substring("Content-Length: ".length()))));
      } else if (header.equals("Transfer-Encoding: chunked")) {
        for (String chunk = chunk(); !chunk.isEmpty(); chunk = chunk()) {
          body.append(chunk);
        }
      }
    }
    return new Response(head.status(), head.headers(), body.toString());
  }

  /** Reads a response up to its body. */
  Response head() throws IOException {
    int status = Integer.parseInt(line().substring(9, 12));
    List<String> headers = new ArrayList<>();
    for (String header = line(); !header.isEmpty(); header = line()) {
      headers.add(header);
    }
    return new Response(status, headers, "");
  }

  /** Reads one chunk; the last one is empty. */
  String chunk() throws IOException {
    String chunk = text(Integer.parseInt(line(), 16));
    assertThat(line()).isEmpty();
    return chunk;
  }

  private String text(int bytes) throws IOException {
    return new String(in.readNBytes(bytes), StandardCharsets.UTF_8);
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new IOException("the connection is closed");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
