package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;

@Timeout(60)
class FetchLogTest {
  private static final ClusterId RED = TwoNodes.RED;
  private static final LogQuestion QUESTION = new LogQuestion(new LogPosition(7, 3), 2);

  private final TwoNodes nodes = new TwoNodes();
  private final TestLink one = nodes.one;

  @AfterEach
  void closeAll() throws Exception {
    nodes.closeAll();
  }

  @Test
  void everyKindOfAnswerIsTransferred() throws Exception {
    TestLink two = nodes.linked(RED);
    List<LogPage> pages =
        List.of(
            new LogPage.Entries(List.of(entry(2), entry(4), entry(7)), 8),
            new LogPage.Entries(List.of(), 8),
            new LogPage.NoAnchor(),
            new LogPage.Compacted(null),
            new LogPage.Compacted(new LogPosition(9, 3)),
            new LogPage.Unanswered("starting"));

    for (LogPage page : pages) {
      List<LogQuestion> asked = new ArrayList<>();
      two.pages =
          question -> {
            asked.add(question);
            return page;
          };
      assertThat(one.fetchLog(2, QUESTION)).isEqualTo(page);
      assertThat(asked).containsExactly(QUESTION);
    }
  }

  @Test
  void entriesThatWereNotRequestedAreIgnored() throws Exception {
    TestLink two = nodes.linked(RED);
    List<LogPage> pages =
        List.of(
            new LogPage.Entries(List.of(entry(1)), 8),
            new LogPage.Entries(List.of(entry(8)), 9),
            new LogPage.Entries(List.of(entry(4), entry(3)), 8),
            new LogPage.Entries(List.of(), 2));

    for (LogPage page : pages) {
      two.pages = question -> page;
      assertThat(one.fetchLog(2, QUESTION))
          .isInstanceOfSatisfying(
              LogPage.Unanswered.class,
              answer -> assertThat(answer.reason()).startsWith("bad response"));
    }
  }

  @Test
  void damagedEntriesAreIgnored() throws Exception {
    TestLink two = nodes.linked(RED);
    byte[] damaged = entry(3).encoded().toByteArray();
    damaged[damaged.length - 1] ^= 1;
    LogEntry entry = entry(3);
    LogEntry flipped =
        new LogEntry(3, entry.term(), entry.kind(), Bytes.wrap(damaged), EntryCodec.HEADER_BYTES);
    two.pages = question -> new LogPage.Entries(List.of(flipped), 8);

    assertThat(one.fetchLog(2, QUESTION)).isInstanceOf(LogPage.Unanswered.class);
  }

  /** Safety rule 5.5: entries of another cluster are never used. */
  @Test
  void asksNobodyOfAnotherCluster() throws Exception {
    nodes.start(2, 22, new ClusterId(2, 2)).pages = question -> new LogPage.NoAnchor();

    assertThat(one.fetchLog(2, QUESTION)).isInstanceOf(LogPage.Unanswered.class);
  }

  @Test
  void withoutLinkThereIsNoAnswer() throws Exception {
    assertThat(one.fetchLog(2, QUESTION))
        .isInstanceOfSatisfying(
            LogPage.Unanswered.class, answer -> assertThat(answer.reason()).contains("no link"));
  }

  private static LogEntry entry(long index) {
    return new EntryCodec()
        .encode(new LogPosition(index, 3), EntryKind.COMMAND, Bytes.wrap(new byte[] {1, 2}));
  }
}
