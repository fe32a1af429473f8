package raftkv.e2e.differential;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import java.io.IOException;
import java.util.Locale;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import raftkv.server.RawHttp;

/**
 * Makes gRPC calls as requests to etcd's JSON gateway, with protobuf's own JSON mapping. A call has
 * one request. The text of an error gets the HTTP status appended, so that it is compared too.
 */
final class JsonChannel extends Channel implements AutoCloseable {
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();
  private static final Set<String> ENDLESS = Set.of("Watch", "Observe");

  private final String address;
  private final Queue<RawHttp> idle = new ConcurrentLinkedQueue<>();

  JsonChannel(String address) {
    this.address = address;
  }

  @Override
  public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
    return new Call<>(method);
  }

  @Override
  public String authority() {
    return address;
  }

  @Override
  public void close() {
    idle.forEach(RawHttp::close);
  }

  private static String pathOf(MethodDescriptor<?, ?> method) {
    String service = method.getServiceName().replaceAll(".*\\.", "").toLowerCase(Locale.ROOT);
    String name = method.getBareMethodName().toLowerCase(Locale.ROOT);
    return switch (name) {
      case "watch" -> "/v3/watch";
      case "compact" -> "/v3/kv/compaction";
      case "authenticate" -> "/v3/auth/authenticate";
      case "userchangepassword" -> "/v3/auth/user/changepw";
      default -> {
        // LeaseGrant is lease/grant, and RoleGrantPermission is auth/role/grant.
        String verb = name.replaceAll("^(lease|auth)|(role|permission)$", "");
        yield "/v3/" + service + "/" + verb.replaceAll("^(user|role)", "$1/");
      }
    };
  }

  /** Runs in the caller's thread, unless its stream is endless. */
  private final class Call<Q, A> extends ClientCall<Q, A> {
    private final MethodDescriptor<Q, A> method;
    private final Context context = Context.current();
    private Listener<A> listener;
    private String[] headers;
    private RawHttp socket;

    Call(MethodDescriptor<Q, A> method) {
      this.method = method;
    }

    @Override
    public void start(Listener<A> responses, Metadata metadata) {
      String token = metadata.get(Server.TOKEN);
      listener = responses;
      headers = token == null ? new String[0] : new String[] {"Authorization: " + token};
    }

    @Override
    public void sendMessage(Q request) {
      try {
        RawHttp reused = idle.poll();
        socket = reused == null ? new RawHttp(address) : reused;
        socket.send("POST " + pathOf(method), PRINTER.print((Message) request), headers);
      } catch (IOException failure) {
        listener.onClose(Status.UNAVAILABLE.withCause(failure), new Metadata());
        return;
      }
      if (ENDLESS.contains(method.getBareMethodName())) {
        context.addListener(cancelled -> socket.close(), Runnable::run);
        Thread reader = new Thread(this::finish, "json-stream");
        reader.setDaemon(true);
        reader.start();
      } else {
        finish();
        idle.add(socket);
      }
    }

    private void finish() {
      Status status;
      try {
        status = receive();
      } catch (IOException | RuntimeException failure) {
        // With the address, this never equals what another server has done.
        status = Status.INTERNAL.withDescription(address + ": " + failure);
      }
      listener.onClose(status, new Metadata());
    }

    /** Unary responses are one JSON object, and streams one per line. */
    private Status receive() throws IOException {
      RawHttp.Response head = socket.head();
      AtomicReference<Status> last = new AtomicReference<>(Status.OK);
      StringBuilder text = new StringBuilder();
      socket.readBody(
          head,
          piece -> {
            text.append(piece);
            for (int end = text.indexOf("\n"); end >= 0; end = text.indexOf("\n")) {
              last.set(deliver(text.substring(0, end), head.status()));
              text.delete(0, end + 1);
            }
          });
      return text.isEmpty() ? last.get() : deliver(text.toString(), head.status());
    }

    private Status deliver(String line, int httpStatus) throws InvalidProtocolBufferException {
      JsonObject json = JsonParser.parseString(line).getAsJsonObject();
      boolean isUnary = method.getType().serverSendsOneMessage();
      if (isUnary ? httpStatus == 200 : json.has("result")) {
        listener.onMessage(parse(isUnary ? json : json.get("result")));
        return Status.OK;
      }
      JsonObject error = isUnary ? json : json.getAsJsonObject("error");
      return Status.fromCodeValue(error.get(error.has("code") ? "code" : "grpc_code").getAsInt())
          .withDescription(error.get("message").getAsString() + " (HTTP " + httpStatus + ")");
    }

    /** Accepts only the spelling that clients without a protobuf library rely on. */
    @SuppressWarnings("unchecked") // A message of the method's response type.
    private A parse(JsonElement json) throws InvalidProtocolBufferException {
      Message prototype =
          (Message) ((PrototypeMarshaller<A>) method.getResponseMarshaller()).getMessagePrototype();
      Message.Builder response = prototype.newBuilderForType();
      JsonFormat.parser().merge(json.toString(), response);
      if (!JsonParser.parseString(PRINTER.print(response)).equals(json)) {
        throw new InvalidProtocolBufferException("not the canonical JSON: " + json);
      }
      return (A) response.build();
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      if (socket != null && ENDLESS.contains(method.getBareMethodName())) {
        socket.close();
      }
    }

    @Override
    public void request(int messages) {}

    @Override
    public void halfClose() {}
  }
}
