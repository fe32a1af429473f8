package raftkv.e2e.differential;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServiceDescriptor;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;

/**
 * One call of a program.
 *
 * @param number names the step, also after others were removed
 * @param method the method's name in etcd's API, such as {@code Range}
 * @param request with a {@link Name} where the server chooses the number
 */
record Step(int number, String method, Message request) {
  /** Not a method of the API: the client half-closes its watch stream. */
  static final String HALF_CLOSE = "HalfClose";

  /** A watch after whose request the next step is sent at once, on the same connection. */
  static final String WATCH_NO_WAIT = "WatchNoWait";

  /** A put of the watch's key, then {@link WatchClient#resumingFromHeaders} up to that put. */
  static final String RESUME = "Resume";

  /** Not a method of the API: the named user makes the following calls. */
  static final String AS = "As";

  private static final Map<String, MethodDescriptor<Message, Message>> METHODS = methods();

  private static Map<String, MethodDescriptor<Message, Message>> methods() {
    Map<String, MethodDescriptor<Message, Message>> methods = new TreeMap<>();
    Stream.of(
            KVGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor())
        .map(ServiceDescriptor::getMethods)
        .forEach(all -> all.forEach(one -> methods.put(one.getBareMethodName(), ofMessages(one))));
    methods.put(HALF_CLOSE, ofMessages(WatchGrpc.getWatchMethod()));
    methods.put(WATCH_NO_WAIT, ofMessages(WatchGrpc.getWatchMethod()));
    methods.put(RESUME, ofMessages(WatchGrpc.getWatchMethod()));
    methods.put(AS, ofMessages(AuthGrpc.getUserGetMethod()));
    return methods;
  }

  @SuppressWarnings("unchecked") // All generated methods take and return messages.
  private static MethodDescriptor<Message, Message> ofMessages(MethodDescriptor<?, ?> method) {
    return (MethodDescriptor<Message, Message>) method;
  }

  /** Reads what {@link #toString} wrote. */
  static Step parse(String line) {
    String[] words = line.split(" ", 3);
    MethodDescriptor<Message, Message> method = METHODS.get(words[1]);
    if (method == null) {
      throw new IllegalArgumentException("no such method: " + line);
    }
    Message prototype =
        ((PrototypeMarshaller<Message>) method.getRequestMarshaller()).getMessagePrototype();
    Message request = Messages.parse(prototype, words.length < 3 ? "" : words[2]);
    return new Step(Integer.parseInt(words[0]), words[1], request);
  }

  MethodDescriptor<Message, Message> descriptor() {
    return METHODS.get(method);
  }

  /** Whether the method belongs to the Election or Lock service. Its program must run alone. */
  boolean isElectionOrLock() {
    String service = descriptor().getServiceName();
    return ElectionGrpc.SERVICE_NAME.equals(service) || LockGrpc.SERVICE_NAME.equals(service);
  }

  /** Whether the method belongs to the Auth service. Its program must run alone. */
  boolean isAuth() {
    return AuthGrpc.SERVICE_NAME.equals(descriptor().getServiceName());
  }

  Step withRequest(Message changed) {
    return new Step(number, method, changed);
  }

  @Override
  public String toString() {
    return (number + " " + method + " " + Messages.toText(request)).strip();
  }
}
