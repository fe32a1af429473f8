package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.restore.OldCluster.bytes;
import static raftkv.errors.ExitCode.CLEAN;
import static raftkv.errors.ExitCode.USAGE;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.raft.ClusterId;
import raftkv.state.auth.AuthState;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.Permission;
import raftkv.state.model.RaiseLevel;

/** A restore from an archive takes the users and roles from its end. */
final class ArchiveUsersTest extends ArchiveFixture {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRevokedPasswordStaysRevoked(boolean afterANewerBase) throws IOException {
    long target = archiveUsers();
    old.change(new AuthChange.ChangePassword("alice", bytes("new hash")));
    old.change(new AuthChange.DeleteUser("bob"));
    old.archiveLog(archive);
    if (afterANewerBase) {
      old.put("never archived", "x");
      old.archiveBase(archive);
    }
    old.change(new AuthChange.DeleteRole("bob"));
    old.change(new AuthChange.AddUser("carol", bytes("hash")));
    old.change(new AuthChange.GrantRole("alice", "root"));
    old.change(new AuthChange.RevokePermission("alice", bytes("a"), bytes("b")));
    old.put("too late", "x");
    old.archiveLog(archive);

    ToolRun run = restore("--until", target).expect(CLEAN);

    AuthState auth = restored().auth();
    assertThat(auth.users()).containsExactlyElementsOf(old.machine.auth().users());
    assertThat(auth.role("alice").permissions()).isEmpty();
    assertThat(auth.isEnabled()).isTrue();
    assertThat(auth.settings().keys()).isEmpty();
    assertThat(restored().keyCount()).isEqualTo(1);
    assertThat(run.err().replace("kv-server restore: ", "").lines())
        .containsSequence(
            "users and roles are those of index "
                + old.index()
                + "; changes since index "
                + target
                + ":",
            "  user bob: deleted",
            "  user alice: new password",
            "  user alice: roles [alice, root], was [alice]",
            "  user carol: added, with roles []",
            "  role bob: deleted",
            "  role alice: [], was [READ a to b]");
  }

  @Test
  void afterAGapAllUsersAndTheChangesThatAreNotAppliedAreListed() throws IOException {
    long target = archiveUsers();
    long deletion = old.change(new AuthChange.DeleteUser("bob"));
    old.archiveLog(archive);
    old.put("lost", "x");
    Path lost = old.archiveLog(archive);
    long change = old.change(new AuthChange.ChangePassword("alice", bytes("new hash")));
    old.archiveLog(archive);
    String intact = restore("--until", target).cluster();
    flipABit(lost);

    ToolRun run = restore("--until", target).expect(CLEAN);

    assertThat(restored().auth().user("bob")).isNull();
    assertThat(run.err())
        .contains("entries " + (deletion + 1) + " to " + change + " cannot be replayed")
        .contains("those of index " + deletion + ", where authentication is enabled\n")
        .contains("  user alice: roles [alice]\n", "  role alice: [READ a to b]\n")
        .containsPattern("not applied: entry " + change + ", .*ChangePassword.*alice")
        .doesNotContain("new hash");
    assertThat(run.cluster()).isNotEqualTo(intact);
  }

  @Test
  void authenticationThatWasEnabledAfterAGapIsReported() throws IOException {
    old.archiveBase(archive);
    old.put("lost", "x");
    flipABit(old.archiveLog(archive));
    enableAuthentication();
    old.archiveLog(archive);

    assertThat(restore("--until=2").expect(CLEAN).err())
        .contains("where authentication is disabled")
        .containsPattern("not applied: entry " + old.index() + ", .*Enable");
  }

  @Test
  void aLevelWithoutUsersNeedsConsent() throws IOException {
    old = new OldCluster(new ClusterId(7, 9), 2);
    old.archiveBase(archive);
    old.apply(RaiseLevel.withDefaults(3, 1 << 20));
    old.change(new AuthChange.AddUser("root", bytes("hash")));
    old.archiveLog(archive);

    assertThat(restore("--until=2").expect(USAGE).err()).contains("add --without-users");
    assertThat(directory).doesNotExist();
    restore("--until=2", "--without-users").expect(CLEAN);
    assertThat(restored().auth().users()).isEmpty();
  }

  /** Returns an index at which authentication is on, and there is one key. */
  private long archiveUsers() throws IOException {
    old.archiveBase(archive);
    enableAuthentication();
    long target = old.put("wanted", "x");
    old.archiveLog(archive);
    return target;
  }

  private void enableAuthentication() {
    for (String name : List.of("root", "alice", "bob")) {
      old.change(new AuthChange.AddUser(name, bytes("old hash")));
      old.change(new AuthChange.AddRole(name));
      old.change(new AuthChange.GrantRole(name, name));
    }
    Permission permission = new Permission(bytes("a"), bytes("b"), Access.READ);
    old.change(new AuthChange.GrantPermission("alice", permission));
    old.change(new AuthChange.Enable(bytes("s".repeat(AuthChange.TOKEN_SECRET_BYTES))));
  }
}
