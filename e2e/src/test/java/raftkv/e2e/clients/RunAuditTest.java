package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.clients.RunRecord.Failure;
import raftkv.e2e.clients.RunRecord.Fate;
import raftkv.e2e.clients.RunRecord.Hold;
import raftkv.e2e.clients.SeenChanges.Change;
import raftkv.e2e.cluster.Cluster;

/** The audit of the long run notices each broken promise. */
class RunAuditTest {
  private final RunRecord record = new RunRecord();
  private final List<Change> history = new ArrayList<>();

  @TempDir Path directory;

  @BeforeEach
  void aGoodRun() {
    write("run/a", "a-1", Fate.APPLIED);
    write(RunClient.COUNTER, "1 a-2", Fate.APPLIED);
    write(RunClient.COUNTER, "2 b-1", Fate.UNKNOWN);
    write(RunClient.GUARDED, "7 a-3", Fate.APPLIED);
    write(RunClient.GUARDED, "9 b-2", Fate.APPLIED);
    record.wrote("a-4", Fate.REFUSED);
    record.wrote("a-5", Fate.UNKNOWN);
    record.held(new Hold("a", 7, 10, 20));
    record.held(new Hold("b", 9, 21, 30));
    record.failed(new Failure("a", 0, 1, 2, "connection lost"));
  }

  private void write(String key, String value, Fate fate) {
    Change change = new Change(10 + history.size(), key, value);
    history.add(change);
    record.wrote(change.tag(), fate);
  }

  private List<String> problems(List<Change> seen) {
    try (Cluster notStarted = Cluster.of(3, directory)) {
      return new RunAudit(history, record)
          .problems(Map.of("a watch", seen), new LeaderKills(notStarted));
    }
  }

  private void assertProblem(String text) {
    assertThat(problems(history)).singleElement().asString().contains(text);
  }

  @Test
  void aGoodRunHasNoProblem() {
    assertThat(problems(history)).isEmpty();
  }

  @Test
  void aLostWrite() {
    record.wrote("a-6", Fate.APPLIED);
    assertProblem("a-6 was acknowledged and is lost");
  }

  @Test
  void aWriteThatWasAppliedTwice() {
    history.add(new Change(20, "run/a", "a-1"));
    assertProblem("a-1 was applied 2 times");
  }

  @Test
  void aRefusedWriteThatWasApplied() {
    history.add(new Change(20, "run/a", "a-4"));
    assertProblem("a-4 was applied 1 times, its client knows: REFUSED");
  }

  @Test
  void aCounterThatSkips() {
    write(RunClient.COUNTER, "4 a-7", Fate.APPLIED);
    assertProblem("run/counter is 4 after 2");
  }

  @Test
  void aStaleRead() {
    record.counted(2, record.counter());
    record.counted(1, record.counter());
    assertProblem("a stale read of the counter: 1 after 2");
  }

  @Test
  void aTokenThatComesBack() {
    write(RunClient.GUARDED, "7 a-7", Fate.APPLIED);
    assertProblem("run/guarded is 7 after 9");
  }

  @Test
  void aLockThatIsHeldTwice() {
    record.held(new Hold("c", 11, 29, 31));
    assertProblem("the lock was held twice");
  }

  @Test
  void anErrorOfALivingNode() {
    record.failed(new Failure("a", 2, 1, 2, "etcdserver: leader changed"));
    assertProblem("leader changed");
  }

  @Test
  void watchesThatMissOrRepeatOrSwapChanges() {
    List<Change> missing = new ArrayList<>(history);
    missing.remove(2);
    List<Change> repeated = new ArrayList<>(history);
    repeated.add(2, history.get(1));
    List<Change> swapped = new ArrayList<>(history);
    swapped.add(1, swapped.remove(2));
    for (List<Change> wrong : List.of(missing, repeated, swapped)) {
      assertThat(problems(wrong)).singleElement().asString().startsWith("a watch differs after");
    }
  }
}
