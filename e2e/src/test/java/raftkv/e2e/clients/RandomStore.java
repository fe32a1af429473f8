package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import raftkv.proto.etcd.AuthEnableRequest;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthRoleAddRequest;
import raftkv.proto.etcd.AuthRoleGrantPermissionRequest;
import raftkv.proto.etcd.AuthUserAddRequest;
import raftkv.proto.etcd.AuthUserGrantRoleRequest;
import raftkv.proto.etcd.AuthenticateRequest;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseTimeToLiveRequest;
import raftkv.proto.etcd.LeaseTimeToLiveResponse;
import raftkv.proto.etcd.Permission;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.UserAddOptions;

/** Fills a server of etcd's API with random keys, leases, users and roles, and reads them back. */
final class RandomStore {
  static final String PASSWORD = "secret";

  private static final int ROUNDS = 120;
  private static final int CHANGES_PER_ROUND = 50;
  private static final int TIMEOUT_SECONDS = 60;

  /** So few that the ranges of permissions often touch and overlap. */
  private static final List<String> BOUNDS = List.of("\0", "a", "a\0", "b", "c", "\377");

  /** UTF-8 and UTF-16 order the last two differently. */
  private static final List<String> NAMES = List.of("app", "web", "zoo", "\uFF5E", "\uD83D\uDE00");

  private final Random random;
  private final List<Long> leases = new ArrayList<>();

  /** What clients can see. A decision names a user, a request and its result. */
  record Contents(List<KeyValue> keys, List<List<Object>> leases, List<String> decisions) {}

  RandomStore(long seed) {
    random = new Random(seed);
  }

  /** Writes about 15 MB, and enables authentication. Returns the last revision, a deletion. */
  long fill(Channel server) {
    for (int i = 0; i < 10; i++) {
      long id = random.nextLong();
      call(
          server,
          LeaseGrpc.getLeaseGrantMethod(),
          LeaseGrantRequest.newBuilder().setID(id).setTTL(3_600 + i).build());
      leases.add(id);
    }
    for (int round = 0; round < ROUNDS; round++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 0; i < CHANGES_PER_ROUND; i++) {
        txn.addSuccess(
            change(ByteString.copyFrom(new byte[] {(byte) (5 * i), (byte) random.nextInt()})));
      }
      commit(server, txn);
    }
    commit(server, TxnRequest.newBuilder().addSuccess(put(bytes("large"), 1_500_000, 0)));
    commit(server, TxnRequest.newBuilder().addSuccess(put(bytes("last"), 0, 0)));
    long revision = commit(server, TxnRequest.newBuilder().addSuccess(delete(bytes("last"))));
    addAccounts(server);
    return revision;
  }

  /** The first lease gets no keys. */
  private RequestOp change(ByteString key) {
    int bytes = random.nextInt(random.nextInt(12) == 0 ? 50_000 : 1_000);
    long lease = random.nextInt(4) == 0 ? leases.get(random.nextInt(1, leases.size())) : 0;
    return random.nextInt(5) == 0 ? delete(key) : put(key, bytes, lease);
  }

  private RequestOp put(ByteString key, int valueBytes, long lease) {
    byte[] value = new byte[valueBytes];
    random.nextBytes(value);
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFrom(value))
                .setLease(lease))
        .build();
  }

  private static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  private static long commit(Channel server, TxnRequest.Builder txn) {
    return call(server, KVGrpc.getTxnMethod(), txn.build()).getHeader().getRevision();
  }

  private void addAccounts(Channel server) {
    for (String role : NAMES) {
      call(
          server,
          AuthGrpc.getRoleAddMethod(),
          AuthRoleAddRequest.newBuilder().setName(role).build());
      for (int i = 0; i < 2; i++) {
        call(
            server,
            AuthGrpc.getRoleGrantPermissionMethod(),
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(permission())
                .build());
      }
    }
    for (String user : NAMES) {
      addUser(server, user, true, List.of(user, NAMES.get(random.nextInt(NAMES.size()))));
    }
    addUser(server, "certificate", false, List.of("root"));
    addUser(server, "root", true, List.of("root", "app", "zoo"));
    call(server, AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
  }

  private Permission permission() {
    int from = random.nextInt(BOUNDS.size() - 1);
    String bound = BOUNDS.get(random.nextInt(from + 1, BOUNDS.size()));
    return Permission.newBuilder()
        .setPermTypeValue(random.nextInt(3))
        .setKey(bytes(BOUNDS.get(from)))
        .setRangeEnd(bytes(List.of("", "\0", bound, bound).get(random.nextInt(4))))
        .build();
  }

  private static void addUser(Channel server, String name, boolean password, List<String> roles) {
    call(
        server,
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setPassword(password ? PASSWORD : "")
            .setOptions(UserAddOptions.newBuilder().setNoPassword(!password))
            .build());
    for (String role : roles) {
      call(
          server,
          AuthGrpc.getUserGrantRoleMethod(),
          AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
    }
  }

  /** Reads everything, and changes no key. */
  Contents read(Channel server) {
    Channel root = logIn(server, "root", PASSWORD);
    List<List<Object>> granted = new ArrayList<>();
    for (long id : leases) {
      LeaseTimeToLiveResponse lease =
          call(
              root,
              LeaseGrpc.getLeaseTimeToLiveMethod(),
              LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
      granted.add(List.of(id, lease.getGrantedTTL(), Set.copyOf(lease.getKeysList())));
    }
    return new Contents(
        call(root, KVGrpc.getRangeMethod(), range("\0", "\0").build()).getKvsList(),
        granted,
        decisions(server));
  }

  private static List<String> decisions(Channel server) {
    List<String> decisions = new ArrayList<>();
    decisions.add("wrong password: " + outcome(() -> logIn(server, "root", "wrong")));
    // The two servers refuse this with different codes.
    Status.Code withoutPassword = outcome(() -> logIn(server, "certificate", ""));
    decisions.add("no password is accepted: " + (withoutPassword == Status.Code.OK));
    decisions.add("anonymous: " + mayRead(server, "a", ""));
    for (String name : NAMES) {
      Channel user = logIn(server, name, PASSWORD);
      for (int from = 0; from < BOUNDS.size(); from++) {
        String key = BOUNDS.get(from);
        List<String> ends = new ArrayList<>(List.of("", "\0"));
        ends.addAll(BOUNDS.subList(from + 1, BOUNDS.size()));
        for (String end : ends) {
          String request = name + " from " + from + " to " + BOUNDS.indexOf(end);
          decisions.add(request + " read: " + mayRead(user, key, end));
          decisions.add(request + " write: " + mayWrite(user, key, end));
        }
      }
    }
    return decisions;
  }

  private static Status.Code mayRead(Channel user, String key, String end) {
    return outcome(
        () -> call(user, KVGrpc.getRangeMethod(), range(key, end).setCountOnly(true).build()));
  }

  /** The branch that is not taken needs its permissions too. */
  private static Status.Code mayWrite(Channel user, String key, String end) {
    RequestOp.Builder delete =
        RequestOp.newBuilder()
            .setRequestDeleteRange(
                DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)));
    return outcome(() -> commit(user, TxnRequest.newBuilder().addFailure(delete)));
  }

  private static Status.Code outcome(Runnable request) {
    try {
      request.run();
      return Status.Code.OK;
    } catch (StatusRuntimeException failure) {
      return failure.getStatus().getCode();
    }
  }

  static RangeRequest.Builder range(String key, String end) {
    return RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
  }

  static Channel logIn(Channel server, String name, String password) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        call(server, AuthGrpc.getAuthenticateMethod(), request).getToken());
    return ClientInterceptors.intercept(server, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  static <Q, R> R call(Channel server, MethodDescriptor<Q, R> method, Q request) {
    CallOptions options =
        CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(TIMEOUT_SECONDS, SECONDS);
    return ClientCalls.blockingUnaryCall(server, method, options, request);
  }

  static ByteString bytes(String text) {
    return ByteString.copyFrom(text, ISO_8859_1);
  }
}
