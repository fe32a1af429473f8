package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.state.TestLog.bytes;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthLimits;
import raftkv.state.auth.AuthSettings;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.AuthTable;
import raftkv.state.auth.Role;
import raftkv.state.auth.TokenKey;
import raftkv.state.auth.User;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.KeyRange;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.Permission;
import raftkv.state.model.Rejection;
import raftkv.state.model.Rejection.Reason;
import raftkv.state.store.HashSum;

/** Changes of users, roles and token keys, their limits, and their place in snapshots. */
class UsersAndRolesTest extends AuthFixture {
  @Test
  void mistakesChangeNothing() {
    assertRejected(new AuthChange.AddUser("", HASH), Reason.USER_NAME_EMPTY);
    assertRejected(new AuthChange.AddRole(""), Reason.ROLE_NAME_EMPTY);
    assertRejected(new AuthChange.AddUser("bob", HASH), Reason.USER_EXISTS);
    assertRejected(new AuthChange.AddRole("bob"), Reason.ROLE_EXISTS);
    assertRejected(new AuthChange.DeleteUser("eve"), Reason.USER_NOT_FOUND);
    assertRejected(new AuthChange.ChangePassword("eve", HASH), Reason.USER_NOT_FOUND);
    assertRejected(new AuthChange.GrantRole("eve", "eve"), Reason.USER_NOT_FOUND);
    assertRejected(new AuthChange.GrantRole("bob", "eve"), Reason.ROLE_NOT_FOUND);
    assertRejected(new AuthChange.DeleteRole("eve"), Reason.ROLE_NOT_FOUND);
    assertRejected(new AuthChange.RevokeRole("bob", "alice"), Reason.ROLE_NOT_GRANTED);
    assertRejected(read("bob", "b", "a"), Reason.INVALID_RANGE);
    assertRejected(read("bob", "b", "b"), Reason.INVALID_RANGE);
    assertRejected(read("bob", "", "b"), Reason.INVALID_RANGE);
    change(read("bob", "a", "c"));
    assertRejected(
        new AuthChange.RevokePermission("bob", bytes("a"), bytes("b")),
        Reason.PERMISSION_NOT_GRANTED);
  }

  private static AuthChange read(String role, String key, String end) {
    return new AuthChange.GrantPermission(
        role, new Permission(bytes(key), bytes(end), Access.READ));
  }

  @Test
  void authenticationNeedsRoot() {
    assertRejected(new AuthChange.DeleteUser("root"), Reason.ROOT_MUST_STAY);
    assertRejected(new AuthChange.DeleteRole("root"), Reason.ROOT_MUST_STAY);
    assertRejected(new AuthChange.RevokeRole("root", "root"), Reason.ROOT_MUST_STAY);

    change(new AuthChange.Disable());
    change(new AuthChange.DeleteRole("root"));
    assertRejected(new AuthChange.Enable(secret(2)), Reason.ROOT_ROLE_MISSING);
    change(new AuthChange.GrantRole("root", "root"));
    change(new AuthChange.DeleteUser("root"));
    assertRejected(new AuthChange.Enable(secret(2)), Reason.ROOT_USER_MISSING);
  }

  @Test
  void aDeletedRoleDoesNotReturnToItsUsers() {
    change(new AuthChange.DeleteRole("alice"));
    change(new AuthChange.AddRole("alice"));
    grant("alice", Access.WRITE, "k", "");

    assertThat(isDenied(ALICE, put(null, "k"))).isTrue();
  }

  @Test
  void aUserWithoutAPasswordDoesNotGetOne() {
    change(new AuthChange.AddUser("app", Bytes.EMPTY));
    change(new AuthChange.ChangePassword("app", HASH));

    assertThat(log.machine.auth().user("app").hasPassword()).isFalse();
  }

  @Test
  void aTokenKeySurvivesOneRotationAndNoDisable() {
    long first = log.machine.tokenKeyIndex();
    log.apply(new AuthCommand(new AuthChange.RotateTokenKey(first, secret(2))));
    log.apply(new AuthCommand(new AuthChange.RotateTokenKey(first, secret(3))));
    change(new AuthChange.Enable(secret(4)));
    assertThat(secrets(log.machine)).containsExactly(secret(2), secret(1));

    change(new AuthChange.RotateTokenKey(log.machine.tokenKeyIndex(), secret(5)));
    assertThat(secrets(log.reloaded())).containsExactly(secret(5), secret(2));

    change(new AuthChange.Disable());
    change(new AuthChange.RotateTokenKey(0, secret(6)));
    assertThat(secrets(log.machine)).isEmpty();
    change(new AuthChange.Enable(secret(7)));
    assertThat(secrets(log.machine)).containsExactly(secret(7));
  }

  private static List<Bytes> secrets(KvStateMachine machine) {
    return machine.auth().tokenKeys().stream().map(TokenKey::secret).toList();
  }

  @Test
  void aStateWithoutItsSecretsHasTheSameHashButVerifiesNoToken() {
    KvStateMachine copy = KvStateMachine.empty();
    StateReader reader = copy.reader();
    reader.take(reader.withoutSecrets(log.snapshot()));
    copy.restore(reader.finish());

    assertThat(copy.hash()).isEqualTo(log.machine.hash());
    assertThat(copy.isAuthEnabled()).isTrue();
    assertThat(secrets(copy)).isEmpty();
    assertThat(copy.tokenKeyIndex()).isZero();
  }

  @Test
  void aReleasedStateKeepsCheckingRights() throws Rejection {
    grant("bob", Access.READ, "k", "");
    log.machine.release();

    KeyRange key = KeyRange.only(bytes("k"));
    assertThat(log.machine.auth().rightsOf(BOB).allows(key, Access.READ)).isTrue();
    assertThat(log.machine.auth().rightsOf(ALICE).allows(key, Access.READ)).isFalse();
  }

  @Test
  void everyFlippedBitOfASnapshotIsNoticed() {
    grant("alice", Access.WRITE, "k", "l");
    log.apply(ALICE, put(TestLog.simple("c", 1), "k"));
    byte[] intact = log.snapshot().toByteArray();
    // The state's own index is in the file's header, not in the hash.
    for (int at = 14; at < intact.length; at++) {
      byte[] damaged = intact.clone();
      damaged[at] ^= 1;
      StateReader reader = log.machine.checker();
      try {
        reader.take(Bytes.wrap(damaged));
        assertThat(reader.finish().hash()).as("byte %d", at).isNotEqualTo(log.machine.hash());
      } catch (MalformedInput noticed) {
        assertThat(noticed).hasMessageMatching(".+");
      }
    }
  }

  @Test
  void namesHashesAndRolesOfAUserAreLimited() {
    change(new AuthChange.AddUser("é".repeat(127) + "x", bytes("h".repeat(128))));
    assertRejected(new AuthChange.AddUser("é".repeat(128), HASH), Reason.NAME_TOO_LONG);
    assertRejected(new AuthChange.AddRole("é".repeat(128)), Reason.NAME_TOO_LONG);
    assertRejected(
        new AuthChange.ChangePassword("bob", bytes("h".repeat(129))),
        Reason.PASSWORD_HASH_TOO_LONG);

    log.unchecked();
    for (int i = 1; i < AuthLimits.MAX_ROLES_PER_USER; i++) {
      change(new AuthChange.AddRole("r" + i));
      change(new AuthChange.GrantRole("bob", "r" + i));
    }
    assertRejected(new AuthChange.GrantRole("bob", "alice"), Reason.TOO_MANY_ROLES);
  }

  @Test
  void theSizeOfRolesIsLimitedAndCountsAsData() {
    String longest = "k".repeat(AuthLimits.MAX_ROLE_BYTES);
    long before = log.machine.dataBytes();
    for (int i = 0; i < 5; i++) {
      change(new AuthChange.AddRole("r" + i));
      change(read("r" + i, longest, ""));
    }
    assertRejected(read("r0", "a", ""), Reason.ROLE_TOO_LARGE);
    assertRejected(read("bob", longest, ""), Reason.ACCOUNTS_TOO_LARGE);
    assertThat(log.reloaded().dataBytes())
        .isEqualTo(log.machine.dataBytes())
        .isGreaterThan(15 << 20);

    IntStream.range(0, 5).forEach(i -> change(new AuthChange.DeleteRole("r" + i)));
    assertThat(log.machine.dataBytes()).isEqualTo(before);
  }

  @Test
  void aRoleSortsItsPermissionsAndKeepsTheLastOfEachRange() {
    Permission readKey = new Permission(bytes("b"), Bytes.EMPTY, Access.READ);
    Permission writeKey = new Permission(bytes("b"), Bytes.EMPTY, Access.WRITE);
    Permission range = new Permission(bytes("b"), bytes("c"), Access.READ);
    Permission first = new Permission(bytes("a"), Bytes.EMPTY, Access.READ);

    Role role = new Role("r", List.of(range, writeKey, first, readKey));

    assertThat(role.permissions()).containsExactly(first, readKey, range);
  }

  @Test
  void theNumbersOfUsersRolesAndPermissionsAreLimited() throws Rejection {
    List<User> users = new ArrayList<>();
    List<Role> roles = new ArrayList<>();
    List<Permission> permissions = new ArrayList<>();
    for (int i = 1; i < 10_000; i++) {
      users.add(new User("u" + i, i, i, HASH, List.of()));
      roles.add(new Role("r" + i, List.of()));
      permissions.add(new Permission(bytes("k" + i), Bytes.EMPTY, Access.READ));
    }
    roles.set(0, new Role("full", permissions));
    AuthTable table =
        new AuthTable(new HashSum(), AuthState.of(10_000, AuthSettings.OFF, users, roles));

    new AuthChange.AddUser("last", HASH).applyTo(table, 10_001);
    new AuthChange.AddRole("last").applyTo(table, 10_002);
    read("full", "last", "").applyTo(table, 10_003);

    for (AuthChange beyond :
        List.of(
            new AuthChange.AddUser("x", HASH),
            new AuthChange.AddRole("x"),
            read("full", "x", ""))) {
      assertThatThrownBy(() -> beyond.applyTo(table, 10_004)).hasMessageStartingWith("too many");
    }
  }
}
