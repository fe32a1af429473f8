package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthState;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Permission;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.Rejection;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** A state with authentication on. Users alice and bob each have an empty role of their name. */
abstract class AuthFixture {
  static final Principal OPERATOR = Principal.operator("admin");
  static final Principal ALICE = Principal.ofCertificate("alice");
  static final Principal BOB = Principal.ofCertificate("bob");
  static final Bytes HASH = bytes("not a real hash");

  final TestLog log = TestLog.with(KvLimits.DEFAULTS).raised(ModelLimits.withHistory(1 << 20));

  AuthFixture() {
    for (String name : List.of("root", "alice", "bob")) {
      change(new AuthChange.AddUser(name, HASH));
      change(new AuthChange.AddRole(name));
      change(new AuthChange.GrantRole(name, name));
    }
    change(new AuthChange.Enable(secret(1)));
  }

  static Bytes secret(int number) {
    return bytes("%032d".formatted(number));
  }

  final void change(AuthChange change) {
    assertThat(log.apply(OPERATOR, new AuthCommand(change))).isInstanceOf(AuthCommand.Done.class);
  }

  final void assertRejected(AuthChange change, Rejection.Reason reason) {
    AuthState before = log.machine.auth();
    assertThat(reasonOf(log.apply(OPERATOR, new AuthCommand(change)))).isEqualTo(reason);
    assertThat(log.machine.auth()).isSameAs(before);
  }

  static Rejection.@Nullable Reason reasonOf(KvAnswer answer) {
    return answer instanceof KvAnswer.Rejected rejected ? rejected.reason() : null;
  }

  final void grant(String role, Access access, String key, String end) {
    change(new AuthChange.GrantPermission(role, new Permission(bytes(key), bytes(end), access)));
  }

  final void revoke(String role, String key, String end) {
    change(new AuthChange.RevokePermission(role, bytes(key), bytes(end)));
  }

  static Put put(@Nullable RequestIdentity request, String key) {
    return new Put(request, bytes(key), KvValue.text("value"));
  }

  static Txn txn(TxnStep... steps) {
    return new Txn(null, new TxnBranches(List.of(), List.of(steps), List.of()));
  }

  static TxnStep attach(String key, long lease) {
    return new TxnStep.Store(
        bytes(key), KvValue.text(""), false, TxnStep.LeaseChange.ATTACH, lease, false);
  }

  final boolean isDenied(Principal caller, KvCommand command) {
    return reasonOf(log.apply(caller, command)) == Rejection.Reason.PERMISSION_DENIED;
  }
}
