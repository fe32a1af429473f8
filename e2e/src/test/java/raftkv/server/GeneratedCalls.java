package raftkv.server;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.protobuf.StatusProto;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineResponse;

/** Sends generated requests to a server, many at a time, and collects what it should not answer. */
final class GeneratedCalls {
  private static final int AT_A_TIME = 256;
  private static final int DEADLINE_MILLIS = 2_000;

  /** The time of a call that waits for other clients, or has no end. */
  private static final int WAITING_MILLIS = 100;

  /** Unary calls that wait for other clients. */
  private static final Set<String> WAITING = Set.of("Lock", "Campaign");

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
          try {
            return message.readAllBytes();
          } catch (IOException broken) {
            throw new UncheckedIOException(broken);
          }
        }
      };

  private final List<? extends Channel> nodes;
  private final long seed;
  private final DocumentedErrors documented = new DocumentedErrors();
  private final List<Method> methods = new ArrayList<>();
  private final Semaphore free = new Semaphore(AT_A_TIME);
  private final Set<Sent> open = ConcurrentHashMap.newKeySet();
  private final Map<String, String> faults = new ConcurrentSkipListMap<>();

  private record Method(
      MethodDescriptor<byte[], byte[]> grpc, Descriptors.MethodDescriptor schema) {
    /** Whether the client ends the call, because it may last. */
    boolean waits() {
      return schema.isServerStreaming() || WAITING.contains(schema.getName());
    }
  }

  /**
   * Creates the calls without sending one.
   *
   * @param nodes get the requests in turn
   */
  GeneratedCalls(List<? extends Channel> nodes, long seed, List<ServiceDescriptor> services)
      throws IOException {
    this.nodes = nodes;
    this.seed = seed;
    for (ServiceDescriptor service : services) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        ProtoMethodDescriptorSupplier schema =
            (ProtoMethodDescriptorSupplier) method.getSchemaDescriptor();
        methods.add(
            new Method(method.toBuilder(BYTES, BYTES).build(), schema.getMethodDescriptor()));
      }
    }
  }

  /** Returns what went wrong, with one request for each kind of fault. */
  Map<String, String> faults() {
    return faults;
  }

  /** Sends the request with this number; waits if too many are under way. */
  void send(long number) throws InterruptedException {
    Random random = new Random(seed * 1_000_003 + number);
    Method method = methods.get(random.nextInt(methods.size()));
    if (method.schema.getInputType().getFields().isEmpty() && random.nextInt(20) > 0) {
      // All requests without fields are the same.
      method = methods.get(random.nextInt(methods.size()));
    }
    int count = method.schema.isClientStreaming() ? 1 + random.nextInt(5) : 1;
    List<byte[]> requests = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      requests.add(
          new RequestGenerator(random.nextLong(), number).next(method.schema.getInputType()));
    }
    if (!couldChangeMembers(method.schema, requests.get(0))) {
      free.acquire();
      new Sent(method, requests, number).start();
    }
  }

  /**
   * Whether a request removes one of several nodes, which all have to keep serving, or has an
   * address, to which a node would connect. All other membership requests are sent.
   */
  private boolean couldChangeMembers(Descriptors.MethodDescriptor method, byte[] bytes) {
    if (!method.getName().contains("Member")) {
      return false;
    }
    DynamicMessage request;
    try {
      request = DynamicMessage.parseFrom(method.getInputType(), bytes);
    } catch (InvalidProtocolBufferException malformed) {
      return false;
    }
    if (method.getName().contains("Remove")) {
      Number id = (Number) request.getField(method.getInputType().findFieldByNumber(1));
      return nodes.size() > 1 && id.longValue() >= 1 && id.longValue() <= nodes.size();
    }
    return request.getAllFields().values().stream().anyMatch(v -> v.toString().contains(":"));
  }

  /** Waits until all calls have ended. Those that do not end are faults. */
  void awaitEnds() throws InterruptedException {
    if (free.tryAcquire(AT_A_TIME, 60, TimeUnit.SECONDS)) {
      free.release(AT_A_TIME);
    } else {
      open.forEach(call -> call.fault("never answered"));
    }
  }

  /** One call with its requests. */
  private final class Sent extends ClientCall.Listener<byte[]> {
    private final Method method;
    private final List<byte[]> requests;
    private final long number;
    private @Nullable ClientCall<byte[], byte[]> call;
    private boolean late;
    private int answers;

    Sent(Method method, List<byte[]> requests, long number) {
      this.method = method;
      this.requests = requests;
      this.number = number;
    }

    void start() {
      open.add(this);
      int millis = method.waits() ? WAITING_MILLIS : DEADLINE_MILLIS;
      CallOptions options =
          late
              ? CallOptions.DEFAULT
              : CallOptions.DEFAULT.withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
      Channel node = nodes.get((int) (number % nodes.size()));
      ClientCall<byte[], byte[]> started = node.newCall(method.grpc, options);
      call = started;
      started.start(this, new Metadata());
      started.request(Integer.MAX_VALUE);
      requests.forEach(started::sendMessage);
      if (number % 2 == 0 || !method.schema.isClientStreaming()) {
        started.halfClose();
      }
    }

    @Override
    public void onMessage(byte[] answer) {
      try {
        CodedInputStream input = CodedInputStream.newInstance(answer);
        input.setRecursionLimit(10_000);
        DynamicMessage read = DynamicMessage.parseFrom(method.schema.getOutputType(), input);
        if (read.getAllFields().isEmpty()) {
          fault("an empty answer");
        }
        if (method.schema.getName().equals("Pipeline")) {
          for (PipelineAnswer each : PipelineResponse.parseFrom(answer).getAnswersList()) {
            check(each.getError());
          }
        }
      } catch (IOException malformed) {
        fault("the answer cannot be read: " + malformed.getMessage());
      }
      if (++answers == 50 && method.schema.isServerStreaming() && call != null) {
        call.cancel("enough", null);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      com.google.rpc.Status error = StatusProto.fromStatusAndTrailers(status, trailers);
      boolean ownEnd = status.getCode() == Status.Code.CANCELLED && answers >= 50;
      boolean gaveUp = DocumentedErrors.isOfTheClient(error);
      if (gaveUp && !method.waits()) {
        // The machine may be busy. Without a deadline, the server has to answer within ten seconds.
        late = true;
        start();
        return;
      }
      if (!ownEnd && !gaveUp) {
        check(error);
      }
      open.remove(this);
      free.release();
    }

    private void check(com.google.rpc.Status error) {
      if (error.getCode() != Status.Code.OK.value()) {
        String fault =
            documented.faultOf(
                method.schema.getService().getFullName(), method.schema.getName(), error);
        if (fault != null) {
          fault(fault + ": " + error);
        }
      }
    }

    private void fault(String what) {
      String kind = method.schema.getFullName() + ": " + what.replaceAll("[0-9]+", "N");
      faults.computeIfAbsent(kind, first -> "request " + number + " of seed " + seed + shown());
    }

    private String shown() {
      StringBuilder text = new StringBuilder();
      for (byte[] request : requests) {
        String message;
        try {
          message = DynamicMessage.parseFrom(method.schema.getInputType(), request).toString();
        } catch (InvalidProtocolBufferException malformed) {
          message = "(malformed)";
        }
        text.append('\n').append(message, 0, Math.min(message.length(), 2_000));
      }
      return text.toString();
    }
  }
}
