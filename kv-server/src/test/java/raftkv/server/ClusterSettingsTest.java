package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.Settings;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvLimits;

/** Checks the options against the settings in the log. */
final class ClusterSettingsTest {
  private final ServerConfig config =
      ((OptionParser.Serve)
              OptionParser.parse(new String[] {"--id", "1", "--port", "9001"}, Map.of(), "test"))
          .config();
  private final List<String> warnings = new ArrayList<>();

  @Test
  void otherPeersAreRefusedWhileTheMembersNeverChanged() {
    assertThatThrownBy(() -> check("--peers 2=b:1,3=c:1,4=d:1", founding()))
        .isInstanceOf(StartFailure.class)
        .hasMessageStartingWith("--peers contradicts the data")
        .hasMessageEndingWith("--join");
  }

  /** Safety rule 13.20: otherwise every change would break the next restart. */
  @Test
  void outdatedPeersAreOneWarningAfterAChange() {
    check("--peers 2=b:1,3=c:1", founding(), change(5, 1, 2, 3, 4), change(9, 1, 3, 4));

    assertThat(warnings).singleElement().asString().endsWith("a cluster of nodes 1, 3, 4");
  }

  @Test
  void nodeThatMissedTheFirstChangeStartsWithTheNewListAndJoin() {
    check("--peers 1=a:9001,2=b:1,3=c:1,4=d:1 --join b:1", founding());

    assertThat(warnings).singleElement().asString().endsWith("a cluster of nodes 1, 2, 3");
  }

  @Test
  void currentPeersOrNoneNeedNoWarningAfterAChange() {
    check("--peers 2=b:1,3=c:1,4=d:1", founding(), change(5, 1, 2, 3, 4));
    check("", founding(), change(5, 1, 2, 3, 4));

    assertThat(warnings).isEmpty();
  }

  private void check(String options, LogEntry... entries) {
    ServerConfig given = MemberOptionsTest.config("--id 1 --port 9001 " + options);
    ClusterSettings.check(KvStateMachine.empty(), List.of(entries), given, warnings::add);
  }

  private static LogEntry founding() {
    List<Settings.Member> founders =
        IntStream.of(1, 2, 3)
            .mapToObj(id -> new Settings.Member(new NodeId(id), new Incarnation(id, id)))
            .toList();
    Settings settings = new Settings(new ClusterId(1, 2), founders, KvLimits.DEFAULTS.encode());
    return new EntryCodec().encode(new LogPosition(1, 1), EntryKind.SETTINGS, settings.encode());
  }

  private static LogEntry change(long index, int... ids) {
    List<Roster.Member> members =
        IntStream.of(ids)
            .mapToObj(id -> new Roster.Member(new NodeId(id), "kv" + id + ":1", false))
            .toList();
    Bytes body = new Roster(index, members, List.of()).encode();
    return new EntryCodec().encode(new LogPosition(index, 1), EntryKind.CONFIG, body);
  }

  @Test
  void settingsOrLimitsOfANewerFormatAreRefusedAsSuch() {
    byte[] body =
        new Settings(new ClusterId(1, 2), List.of(), KvLimits.DEFAULTS.encode())
            .encode()
            .toByteArray();
    int limits = body.length - KvLimits.DEFAULTS.encode().length();
    for (int at : new int[] {0, limits}) {
      byte[] newer = body.clone();
      newer[at] = 2;
      LogEntry entry =
          new EntryCodec().encode(new LogPosition(1, 1), EntryKind.SETTINGS, Bytes.wrap(newer));

      assertThatThrownBy(() ->
              ClusterSettings.check(KvStateMachine.empty(), List.of(entry), config, warnings::add))
          .isInstanceOfSatisfying(
              StorageFailure.class,
              failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.NEWER_FORMAT))
          .hasMessageContaining("(newest: 1)");
    }
  }
}
