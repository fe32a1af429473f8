package raftkv.e2e.cluster;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import raftkv.address.NodeAddress;

/** One HTTP/1.1 connection that sends any bytes, and reads only when asked to. */
public final class HttpSocket implements AutoCloseable {
  private static final int PATIENCE_MILLIS = 120_000;
  private static final int CHUNKED = -1;

  private final Socket socket;
  private final InputStream in;

  /** The length of the current response's body, or {@link #CHUNKED}. */
  private int length;

  /** A complete response. */
  public record Response(int status, String body) {
    /** Parses the body. */
    public JsonObject json() {
      return JsonParser.parseString(body).getAsJsonObject();
    }
  }

  /** Connects to {@code host:port}. */
  public HttpSocket(String endpoint) throws IOException {
    NodeAddress address = NodeAddress.parse(endpoint);
    socket = new Socket(address.host(), address.port());
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(PATIENCE_MILLIS);
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** The text of a POST with an ASCII body. */
  public static String request(String path, String body, String... headers) {
    StringBuilder text = new StringBuilder("POST " + path + " HTTP/1.1\r\nHost: localhost\r\n");
    for (String header : headers) {
      text.append(header).append("\r\n");
    }
    return text + "Content-Length: " + body.length() + "\r\n\r\n" + body;
  }

  /** Sends a request and reads its response. */
  public Response post(String path, String body, String... headers) throws IOException {
    return send(request(path, body, headers)).response();
  }

  /** Sends text as it is. */
  public HttpSocket send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    return this;
  }

  /** Reads a response to its end. */
  public Response response() throws IOException {
    int status = status();
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (byte[] piece = piece(); piece.length > 0; piece = piece()) {
      body.writeBytes(piece);
    }
    return new Response(status, body.toString(StandardCharsets.UTF_8));
  }

  /** Reads the head of a response. */
  public int status() throws IOException {
    int status = Integer.parseInt(line().substring(9, 12));
    length = CHUNKED;
    for (String header = line(); !header.isEmpty(); header = line()) {
      if (header.toLowerCase(Locale.ROOT).startsWith("content-length:")) {
        length = Integer.parseInt(header.substring(header.indexOf(':') + 1).strip());
      }
    }
    return status;
  }

  /** Reads the next chunk, or all of a body without chunks. The result is empty at the end. */
  public byte[] piece() throws IOException {
    if (length != CHUNKED) {
      byte[] body = in.readNBytes(length);
      length = 0;
      return body;
    }
    byte[] chunk = in.readNBytes(Integer.parseInt(line(), 16));
    // The last chunk may be followed by trailers.
    String rest;
    do {
      rest = line();
    } while (!rest.isEmpty());
    return chunk;
  }

  /** Waits for the next byte, and returns whether the server has closed the connection instead. */
  public boolean awaitEnd() throws IOException {
    return in.read() < 0;
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the connection is closed");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException ignored) {
      // Nothing more is read or written.
    }
  }
}
