package raftkv.client.fake;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthenticateRequest;
import raftkv.proto.etcd.AuthenticateResponse;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.MemberListResponse;

/** The logins and tokens of a fake cluster with one user. Authentication is off at first. */
public final class FakeAuth implements ServerInterceptor {
  /** The only user. */
  public static final String USER = "alice";

  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<String> TOKEN = Context.key("token");
  private static final Set<String> PUBLIC = Set.of("Authenticate", "MemberList");

  private final Set<String> tokens = new HashSet<>();
  private final List<String> withToken = new ArrayList<>();
  private final Set<Integer> ports = new HashSet<>();
  private final Map<Integer, Refusal> rejections = new HashMap<>();
  private @Nullable String password;
  private int logins;
  private @Nullable Refusal loginRefusal;

  /** Turns authentication on, or changes the password. Invalidates all tokens. */
  public synchronized void require(String newPassword) {
    password = newPassword;
    tokens.clear();
  }

  /** Invalidates all tokens. */
  public synchronized void expireTokens() {
    tokens.clear();
  }

  /** Makes all logins fail like this; null ends that. */
  public synchronized void refuseLogins(@Nullable Refusal refusal) {
    loginRefusal = refusal;
  }

  /** Makes that node name itself and its leader when it rejects a call; 0 for no leader. */
  public synchronized void reportLeader(FakeNode node, int leaderId) {
    Refusal refusal =
        Refusal.of(Code.UNAUTHENTICATED, "UNAUTHENTICATED", "NOT_APPLIED")
            .with("node_id", node.id());
    rejections.put(node.port(), leaderId == 0 ? refusal : refusal.with("leader_id", leaderId));
  }

  /** The number of logins that nodes have answered, successful or not. */
  public synchronized int logins() {
    return logins;
  }

  /** The ports to which clients have sent a token. */
  public synchronized Set<Integer> portsThatSawAToken() {
    return Set.copyOf(ports);
  }

  /** The methods of the calls that carried a token. */
  public synchronized List<String> callsWithToken() {
    return List.copyOf(withToken);
  }

  /** The error of a missing or invalid token. */
  public static StatusRuntimeException unauthenticated() {
    return Refusal.of(Code.UNAUTHENTICATED, "UNAUTHENTICATED", "NOT_APPLIED").exception();
  }

  BindableService serviceOf(FakeNode node) {
    return new AuthGrpc.AuthImplBase() {
      @Override
      public void authenticate(
          AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
        try {
          node.onStatus(() -> logIn(request), observer);
        } catch (StatusRuntimeException refused) {
          observer.onError(refused);
        }
      }
    };
  }

  /** The header of etcd's member list, the only call that identifies a node without a login. */
  static BindableService memberListOf(FakeNode node) {
    return new ClusterGrpc.ClusterImplBase() {
      @Override
      public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> out) {
        long high = Long.parseUnsignedLong(node.header().getClusterId().substring(0, 16), 16);
        MemberListResponse.Builder response = MemberListResponse.newBuilder();
        response.getHeaderBuilder().setClusterId(high & Long.MAX_VALUE).setMemberId(node.id());
        node.onStatus(response::build, out);
      }
    };
  }

  private synchronized AuthenticateResponse logIn(AuthenticateRequest request) {
    logins++;
    if (loginRefusal != null) {
      throw loginRefusal.exception();
    }
    if (password == null) {
      throw Refusal.of(Code.FAILED_PRECONDITION, "AUTH_CHANGE_REFUSED")
          .saying("etcdserver: authentication is not enabled")
          .exception();
    }
    if (!request.getName().equals(USER) || !request.getPassword().equals(password)) {
      throw Refusal.of(Code.INVALID_ARGUMENT, "UNAUTHENTICATED")
          .saying("etcdserver: authentication failed, invalid user ID or password")
          .exception();
    }
    tokens.add("token" + logins);
    return AuthenticateResponse.newBuilder().setToken("token" + logins).build();
  }

  /** Whether the current call's token is valid. A pipeline has the one that opened it. */
  synchronized boolean admitsCurrentCall() {
    return password == null || tokens.contains(TOKEN.get());
  }

  @Override
  public synchronized <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String method = call.getMethodDescriptor().getBareMethodName();
    String token = headers.get(HEADER);
    SocketAddress local = call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
    int port = ((InetSocketAddress) local).getPort();
    if (token != null) {
      withToken.add(method);
      ports.add(port);
    }
    if (password == null || PUBLIC.contains(method) || tokens.contains(token)) {
      return Contexts.interceptCall(Context.current().withValue(TOKEN, token), call, headers, next);
    }
    StatusRuntimeException refusal =
        rejections.containsKey(port) ? rejections.get(port).exception() : unauthenticated();
    call.close(refusal.getStatus(), refusal.getTrailers());
    return new ServerCall.Listener<>() {};
  }
}
