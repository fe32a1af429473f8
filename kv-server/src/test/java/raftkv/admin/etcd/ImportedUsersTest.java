package raftkv.admin.etcd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.admin.etcd.SnapshotFiles.read;
import static raftkv.admin.etcd.SnapshotFiles.saved;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.security.crypto.bcrypt.BCrypt;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthLimits;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.AuthTable;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.model.Access;
import raftkv.state.model.Permission;
import raftkv.state.model.Rejection;
import raftkv.state.store.HashSum;

/** Users and roles in etcd's snapshots. */
class ImportedUsersTest {
  private static final String SALT_AND_DIGEST = "a".repeat(53);

  @Test
  void aSnapshotOfEtcdGivesUsersHashesAndTheSwitch() throws IOException {
    AuthState auth = read(saved("auth")).auth();

    assertThat(auth.isEnabled()).isTrue();
    assertThat(auth.tokenKeys()).isEmpty();
    assertThat(auth.users()).extracting(User::name).containsExactly("alice", "root");
    assertThat(auth.users()).extracting(User::id).doesNotHaveDuplicates();
    assertThat(auth.user("alice").hasPassword()).isFalse();
    assertThat(auth.user("root").passwordHash())
        .isEqualTo(bytes("$2a$10$2TL7lcDyE2iVZ9Evp2haDujo6x8cCimzuTDworGFpXn9awDqeCMj6"));
    assertThat(auth.roles()).extracting(Role::name).containsExactly("reader", "root");
    assertThat(read(saved("history")).auth().isEnabled()).isFalse();
    assertThat(read(saved("empty")).auth()).isSameAs(AuthState.NONE);
  }

  @Test
  void permissionsKeepTheirMeaning() throws IOException {
    DatabaseBuilder database =
        new DatabaseBuilder()
            .user("app", "", "one", "two")
            .role(
                "one",
                permission("\0", "b", Access.READ),
                permission("k", "", Access.READ),
                permission("k", "", Access.WRITE),
                permission("p", "\0", Access.WRITE),
                permission("z", "y", Access.READ_WRITE));
    AuthState auth = read(database.build()).auth();

    assertThat(auth.user("app").roles()).containsExactly("one", "two");
    assertThat(auth.role("one").permissions())
        .containsExactly(
            permission("\0", "b", Access.READ),
            permission("k", "", Access.READ_WRITE),
            permission("p", "\0", Access.WRITE));
  }

  @Test
  void permissionsThatGrantNothingInEtcdAreDroppedWithAWarning() throws IOException {
    Permission readAll = permission("\0", "\0", Access.READ);
    DatabaseBuilder database =
        new DatabaseBuilder()
            .role("a", permission("", "\0", Access.WRITE), readAll)
            .role("b", permission("", "m", Access.READ), permission("", "", Access.READ))
            .role("c", permission("k", "k", Access.READ), permission("z", "y", Access.READ))
            .roleWithAccessNumber("d", 3)
            .roleWithAccessNumber("e", -1)
            .role("fine", readAll);
    List<String> notes = new ArrayList<>();
    AuthState auth = read(database.build(), SnapshotFiles.HEAP, notes::add).auth();

    assertThat(auth.roles())
        .extracting(Role::permissions)
        .containsExactly(
            List.of(readAll), List.of(), List.of(), List.of(), List.of(), List.of(readAll));
    assertThat(notes)
        .singleElement()
        .asString()
        .startsWith("warning: dropped permissions that grant nothing in etcd")
        .endsWith("roles (5): a, b, c, d, e");
  }

  @Test
  void aUserWhosePasswordWasChangedToEmptyCanGetANewOne() throws IOException, Rejection {
    AuthState auth = read(new DatabaseBuilder().user("app", "").build()).auth();
    Bytes imported = auth.user("app").passwordHash();
    assertThat(AuthLimits.isUsableHash(imported)).isTrue();
    assertThat(BCrypt.checkpw("", new String(imported.toByteArray(), StandardCharsets.US_ASCII)))
        .isFalse();

    AuthTable table = new AuthTable(new HashSum(), auth);
    Bytes hash = bytes("$2a$10$" + SALT_AND_DIGEST);
    table.changePassword("app", hash, 100);

    assertThat(table.state().user("app").passwordHash()).isEqualTo(hash);
  }

  @Test
  void aNameThatIsNotUtf8IsNotReportedAsDamage() {
    byte[] file = new DatabaseBuilder().user("user-#", "", "role-#").role("role-#").build();
    byte[] latin1 = new String(file, ISO_8859_1).replace("-#", "-\u00e9").getBytes(ISO_8859_1);

    assertThatThrownBy(() -> read(latin1))
        .isInstanceOfSatisfying(
            StorageFailure.class,
            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE))
        .hasMessageContainingAll("not UTF-8", "user-\\xe9", "role-\\xe9", "--without-users");
  }

  @Test
  void whatExceedsALimitIsNamed() throws IOException {
    DatabaseBuilder database = new DatabaseBuilder().user("fine", "$2b$14$" + SALT_AND_DIGEST);
    assertThat(read(database.build()).auth().users()).hasSize(1);

    database.user("plain", "password").user("slow", "$2a$15$" + SALT_AND_DIGEST);
    database.role("r".repeat(256));
    assertThatThrownBy(() -> read(database.build()))
        .isInstanceOf(StorageFailure.class)
        .hasMessageContainingAll(
            "cost up to 14 (2): user plain, user slow", "255 (1): role rrr", "--without-users");
  }

  @Test
  void theNumberOfUsersIsLimited() throws IOException {
    DatabaseBuilder database = new DatabaseBuilder();
    for (int i = 0; i < AuthLimits.MAX_USERS; i++) {
      database.user("u%05d".formatted(i), "");
    }
    assertThat(read(database.build()).auth().users()).hasSize(AuthLimits.MAX_USERS);

    assertThatThrownBy(() -> read(database.user("v", "").build()))
        .hasMessageContaining("too many users");
  }

  @Test
  void authenticationWithoutRootIsRefused() {
    assertThatThrownBy(() -> read(new DatabaseBuilder().enableAuth().user("root", "").build()))
        .hasMessageContaining("needs the user root to have the role root");
  }

  private static Permission permission(String key, String end, Access access) {
    return new Permission(bytes(key), bytes(end), access);
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
