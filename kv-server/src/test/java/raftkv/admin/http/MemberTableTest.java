package raftkv.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.contract.MemberRole.LEARNER;
import static raftkv.node.contract.MemberRole.REPLICA;
import static raftkv.node.contract.MemberRole.VOTER;
import static raftkv.ports.Transport.CONNECTED;

import org.junit.jupiter.api.Test;
import raftkv.node.contract.MemberProgress;
import raftkv.ports.Rosters;
import raftkv.raft.Standing;

class MemberTableTest {
  private final StatusFixture node = new StatusFixture();

  @Test
  void theLeaderShowsRolesProgressAndWhatBlocksAChange() {
    node.with(VOTER, 1, 2)
        .with(4, LEARNER, CONNECTED, 0, new MemberProgress(0, true, 9_000_000, 3_000_000, "x"))
        .with(5, LEARNER, "refused", 0, new MemberProgress(-1, false, 0, 0, "does not respond"))
        .with(6, REPLICA, CONNECTED, 99, new MemberProgress(0, true, 0, 0, "catching up"));
    node.removed = Rosters.ids(3);
    node.changeBlocker = "another change is in progress";

    assertThat(text())
        .contains(
            "node 1 (this one) at kv1:9001 leader 0 ",
            "node 2 at kv2:9001 voter " + CONNECTED + " 0 ",
            "learner " + CONNECTED + " 100 receiving a snapshot: 3.0 MB of 9.0 MB ",
            "node 5 at kv5:9001 learner refused 100 does not respond ",
            "replica " + CONNECTED + " 1 Configuration index 42. Removed: 3. ",
            "2 voters tolerate no more failures than 1.",
            "Members cannot change now: another change is in progress");
  }

  @Test
  void aRemovedNodeSaysThatItsListIsOutdated() {
    node.leader = null;
    node.with(VOTER, 2, 3).standing = Standing.SUSPENDED;

    assertThat(text())
        .contains("Node 1, not a member", "may be outdated")
        .doesNotContain("entries behind", "tolerate");
  }

  /** The page without its markup. */
  private String text() {
    Answer page = new StatusPage("test", StatusFixture.metrics(0)).of(node.facts());
    return page.text().replaceAll("(<[^>]*>|\\s)+", " ");
  }
}
