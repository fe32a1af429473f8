package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.raft.LogPosition;

/** What a running node sends a peer that has lost entries (safety rule 6.2). */
final class LogPagesTest extends MemberCluster {
  @Test
  void onlyALogThatHasTheAnchorProvidesEntries() {
    form(3);
    LogPosition written = await(leader().write("x=1")).get().position();
    pass(1_000);

    assertThat(fetch(written)).isInstanceOf(LogPage.Entries.class);
    assertThat(fetch(new LogPosition(written.index(), written.term() + 1)))
        .isEqualTo(new LogPage.NoAnchor());
  }

  private LogPage fetch(LogPosition anchor) {
    Answer<LogPage> page = new Answer<>();
    network.connected(id(2)).fetchLog(id(1), new LogQuestion(anchor, anchor.index()), page);
    return await(page);
  }
}
