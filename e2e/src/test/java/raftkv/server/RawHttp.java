package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import raftkv.address.NodeAddress;

/** An HTTP/1.1 client that sends any header, shows chunks, and reads only when asked to. */
public final class RawHttp implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 120_000;
  private static final String LENGTH = "Content-Length: ";

  private final Socket socket;
  private final InputStream in;

  /** A response. The body of a stream is its chunks, joined. */
  public record Response(int status, List<String> headers, String body) {
    public JsonObject json() {
      return JsonParser.parseString(body).getAsJsonObject();
    }
  }

  /** Receives the pieces of a body. */
  public interface Pieces {
    void accept(String piece) throws IOException;
  }

  /** Connects to {@code host:port}. */
  public RawHttp(String endpoint) throws IOException {
    this(new Socket(NodeAddress.parse(endpoint).host(), NodeAddress.parse(endpoint).port()));
  }

  RawHttp(int port) throws IOException {
    this(new Socket(InetAddress.getLoopbackAddress(), port));
  }

  RawHttp(Socket socket) throws IOException {
    this.socket = socket;
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    this.in = new BufferedInputStream(socket.getInputStream());
  }

  public Response post(String path, String body, String... headers) throws IOException {
    return send("POST " + path, body, headers).response();
  }

  Response get(String path, String... headers) throws IOException {
    return send("GET " + path, "", headers).response();
  }

  public RawHttp send(String methodAndPath, String body, String... headers) throws IOException {
    return send(request(methodAndPath, body, headers));
  }

  /** Returns the text of a request. */
  public static String request(String methodAndPath, String body, String... headers) {
    StringBuilder request = new StringBuilder(methodAndPath).append(" HTTP/1.1\r\n");
    if (Stream.of(headers).noneMatch(header -> header.startsWith("Host:"))) {
      request.append("Host: localhost\r\n");
    }
    for (String header : headers) {
      request.append(header).append("\r\n");
    }
    request.append(LENGTH).append(body.getBytes(StandardCharsets.UTF_8).length);
    return request.append("\r\n\r\n").append(body).toString();
  }

  /** Sends any part of a request. */
  public RawHttp send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    return this;
  }

  /** Closes the sending half of the connection. */
  RawHttp halfClose() throws IOException {
    socket.shutdownOutput();
    return this;
  }

  /** Waits for the next byte, and returns whether the connection was closed instead. */
  public boolean isClosedByServer() throws IOException {
    return in.read() < 0;
  }

  public Response response() throws IOException {
    Response head = head();
    StringBuilder body = new StringBuilder();
    readBody(head, body::append);
    return new Response(head.status(), head.headers(), body.toString());
  }

  /** Passes on each chunk as it arrives, or a body without chunks as a whole. */
  public void readBody(Response head, Pieces pieces) throws IOException {
    for (String header : head.headers()) {
      if (header.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
        pieces.accept(text(Integer.parseInt(header.substring(LENGTH.length()))));
      } else if (header.equalsIgnoreCase("Transfer-Encoding: chunked")) {
        for (String chunk = chunk(); !chunk.isEmpty(); chunk = chunk()) {
          pieces.accept(chunk);
        }
      }
    }
  }

  /** Reads a response up to its body. */
  public Response head() throws IOException {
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
    // etcd sends trailers after the last chunk.
    for (String rest = line(); !rest.isEmpty(); rest = line()) {
      assertThat(chunk).as("a chunk before '%s'", rest).isEmpty();
    }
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
  public void close() {
    try {
      socket.close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
