package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import raftkv.api.AccessTable;
import raftkv.api.json.RouteTable;
import raftkv.proto.etcd.WatchResponse;
import raftkv.proto.kv.v1.PipelineResponse;

/**
 * Calls any method as one caller, over gRPC or HTTP. Requests are JSON, in which {@code <text>}
 * stands for the base64 of the text, and single quotes stand for double ones.
 *
 * @param token empty for none
 */
record ApiClient(Channel channel, Connector http, String token) {
  private static final List<MethodDescriptor<?, ?>> METHODS = AccessTable.methods();
  private static final Pattern BYTES = Pattern.compile("<([^>]*)>");

  /** Opens a connection with the caller's certificate. */
  interface Connector {
    RawHttp connect() throws IOException;
  }

  ApiClient withToken(String other) {
    return new ApiClient(channel, http, other);
  }

  /** The method whose full name ends like this, such as {@code KV/Put}. */
  static MethodDescriptor<?, ?> method(String name) {
    return METHODS.stream()
        .filter(each -> ("." + each.getFullMethodName()).endsWith("." + name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no method " + name));
  }

  /** Makes a call that must succeed, and returns its first response. */
  Message ok(String method, String json) {
    try (Stream stream = open(method, json)) {
      Object first = stream.next();
      assertThat(errorOf(first)).as("%s %s", method, json).isEmpty();
      return (Message) first;
    }
  }

  /** The code and text with which a call is refused; empty if it is not. */
  String error(String method, String json) {
    try (Stream stream = open(method, json)) {
      return stream.nextError();
    }
  }

  /** The same over HTTP. */
  String httpError(String method, String json) throws IOException {
    try (RawHttp connection = post(method, json)) {
      if (method(method).getType().serverSendsOneMessage()) {
        return errorOfJson(connection.response().body());
      }
      connection.head();
      return errorOfJson(connection.chunk());
    }
  }

  RawHttp post(String method, String json) throws IOException {
    String path = RouteTable.pathOf(method(method).getFullMethodName()).orElseThrow();
    String[] headers = token.isEmpty() ? new String[0] : new String[] {"Authorization: " + token};
    return http.connect().send("POST " + path, expand(json), headers);
  }

  /** The error in a response, or in a line of a stream. */
  static String errorOfJson(String text) {
    JsonObject json = JsonParser.parseString(text).getAsJsonObject();
    if (json.has("error")) {
      JsonObject error = json.has("code") ? json : json.getAsJsonObject("error");
      return describe(error.get("code").getAsInt(), error.get("message").getAsString());
    }
    JsonObject result = json.has("result") ? json.getAsJsonObject("result") : json;
    return result.has("cancel_reason") ? result.get("cancel_reason").getAsString() : "";
  }

  private static String errorOf(Object event) {
    if (event instanceof Status status) {
      return describe(status.getCode().value(), String.valueOf(status.getDescription()));
    }
    if (event instanceof PipelineResponse pipeline && pipeline.getAnswers(0).hasError()) {
      com.google.rpc.Status error = pipeline.getAnswers(0).getError();
      return describe(error.getCode(), error.getMessage());
    }
    return event instanceof WatchResponse watch ? watch.getCancelReason() : "";
  }

  private static String describe(int code, String text) {
    return Status.fromCodeValue(code).getCode() + " " + text;
  }

  private static String expand(String json) {
    return BYTES
        .matcher(json.replace('\'', '"'))
        .replaceAll(text ->
            Base64.getEncoder().encodeToString(text.group(1).getBytes(StandardCharsets.UTF_8)));
  }

  /** Starts a call with its first request. */
  Stream open(String method, String json) {
    Stream stream = openPaused(method, json);
    stream.resume();
    return stream;
  }

  /** The same, but reads only the first response until {@link Stream#resume}. */
  Stream openPaused(String method, String json) {
    Stream stream = new Stream(method(method), this);
    stream.send(json);
    return stream;
  }

  /** A call in progress. */
  static final class Stream extends ClientCall.Listener<Message> implements AutoCloseable {
    private final MethodDescriptor<Message, Message> method;
    private final ClientCall<Message, Message> call;
    private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();

    @SuppressWarnings("unchecked")
    private Stream(MethodDescriptor<?, ?> generated, ApiClient client) {
      this.method = (MethodDescriptor<Message, Message>) generated;
      this.call =
          client.channel.newCall(
              method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
      Metadata headers = new Metadata();
      if (!client.token.isEmpty()) {
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), client.token);
      }
      call.start(this, headers);
      call.request(1);
    }

    void resume() {
      call.request(Integer.MAX_VALUE);
    }

    void send(String json) {
      var marshaller =
          (MethodDescriptor.PrototypeMarshaller<Message>) method.getRequestMarshaller();
      Message.Builder request = marshaller.getMessagePrototype().newBuilderForType();
      try {
        JsonFormat.parser().merge(expand(json), request);
      } catch (InvalidProtocolBufferException malformed) {
        throw new UncheckedIOException(malformed);
      }
      call.sendMessage(request.build());
      if (method.getType().clientSendsOneMessage()) {
        call.halfClose();
      }
    }

    /** The next message, or the status at the end. */
    Object next() {
      try {
        return events.take();
      } catch (InterruptedException interrupted) {
        throw new AssertionError(interrupted);
      }
    }

    /** The error that comes next; empty if that is an ordinary message. */
    String nextError() {
      return errorOf(next());
    }

    @Override
    public void onMessage(Message message) {
      events.add(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      events.add(status);
    }

    @Override
    public void close() {
      call.cancel("the test has seen enough", null);
    }
  }
}
