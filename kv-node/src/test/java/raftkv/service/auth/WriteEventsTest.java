package raftkv.service.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.errors.Refusal.Fate;
import raftkv.service.auth.AuditLog.Subject;
import raftkv.service.auth.WriteEvents.Kind;
import raftkv.state.model.KeyRange;

class WriteEventsTest {
  private static final Subject CALLER = new Subject("kv.v1.KvService/Pipeline", "", "10.0.0.7");

  private final ManualLoop loop = new ManualLoop();
  private final List<String> lines = new ArrayList<>();
  private final AuditLog log = new AuditLog(loop, loop.worker::add, lines::add, () -> 1_000);
  private long index;

  private void write(Subject caller, int port, String key) {
    log.writes(Kind.LASTING)
        .add(caller, port, new AuditedWrite.Change(key, 1, ++index, Fate.APPLIED));
  }

  /** The busy writers use so many connections and keys, all as the caller that deploys. */
  @ParameterizedTest
  @CsvSource({"1, 1", "1, 20000", "20000, 1", "20, 20000", "300, 300"})
  void busyWritersHideNoDeployOfTheSameCaller(int connections, int keys) {
    for (int i = 0; i < 20_000; i++) {
      write(CALLER, 1 + i % connections, "prod/heartbeat/" + i % keys);
      loop.drainWorker();
    }

    write(CALLER, 0, "prod/deploy");
    loop.drainWorker();

    assertThat(lines).hasSizeLessThan(1_000).last().asString().contains("prod/deploy");
  }

  @Test
  void writerWithEverNewConnectionsAndKeysHidesNoOtherCaller() {
    for (int i = 0; i < 5_000; i++) {
      write(CALLER, i, "prod/" + i);
    }
    loop.drainWorker();
    assertThat(String.join("", lines)).hasSizeLessThan(Kind.LASTING.bytesPerWindow / 4 + 200);
    lines.clear();

    write(new Subject(CALLER.method(), "ann", CALLER.address()), 1, "prod/a");
    write(new Subject(CALLER.method(), "", "10.0.0.8"), 1, "prod/a");
    write(new Subject("etcdserverpb.KV/Txn", "", CALLER.address()), 1, "prod/a");
    loop.drainWorker();

    assertThat(lines).hasSize(3);
  }

  /** A node keeps at least four full files of 8 MiB. */
  @ParameterizedTest
  @CsvSource({"1, 2", "300, 24"})
  void monthOfHeartbeatsAndLocksRotatesNoDeployAway(int hosts, int maxMebibytes) {
    for (int hour = 0; hour < 31 * 24; hour++) {
      for (int i = 0; i < 300; i++) {
        Subject host = new Subject(CALLER.method(), "", "10.0.0." + i % hosts);
        leased(Kind.HEARTBEAT, host, "prod/up/" + i % hosts);
        leased(Kind.NEW_LEASED, host, "prod/lock/" + index);
        loop.advance(WriteEvents.WINDOW_NANOS / 300);
        loop.drainWorker();
      }
    }
    write(new Subject(CALLER.method(), "", "10.0.0.0"), 1, "prod/deploy");
    loop.drainWorker();

    assertThat(lines).last().asString().contains("\"event\":\"write\"", "prod/deploy");
    assertThat(lines.stream().mapToInt(line -> line.length() + 1).sum())
        .isBetween(1 << 20, maxMebibytes << 20);
    assertThat(lines.stream().filter(line -> line.contains("leased_write_summary")).count())
        .isBetween(700L, 2L * 31 * 24);
  }

  @Test
  void heartbeatsOfAFleetHideNoTemporarySetting() {
    for (int i = 0; i < 5_000; i++) {
      leased(Kind.HEARTBEAT, new Subject("m", "", "host" + i), "prod/up/" + i);
    }
    leased(Kind.NEW_LEASED, CALLER, "prod/maintenance");
    loop.drainWorker();

    assertThat(lines).hasSizeLessThan(100).last().asString().contains("prod/maintenance");
  }

  private void leased(Kind kind, Subject caller, String key) {
    log.writes(kind).add(caller, 1, new AuditedWrite.Change(key, 1, ++index, Fate.APPLIED));
  }

  @Test
  void suppressedWritesAreSummarizedUntilTheBudgetIsRenewed() {
    for (int i = 0; i < 1_000; i++) {
      write(CALLER, 1, "prod/heartbeat");
    }
    log.writes(Kind.LASTING)
        .add(CALLER, 1, new AuditedWrite.Change("prod/heartbeat", 1, 0, Fate.UNKNOWN));
    loop.drainWorker();
    int listed = lines.size();
    lines.clear();

    loop.advance(AuditLog.WINDOW_NANOS);
    write(CALLER, 1, "prod/heartbeat");
    loop.drainWorker();
    loop.advance(WriteEvents.WINDOW_NANOS);
    loop.drainWorker();
    write(CALLER, 1, "prod/heartbeat");
    loop.drainWorker();

    assertThat(lines).hasSize(3);
    assertThat(lines.get(0))
        .isEqualTo(
            """
            {"time":"1970-01-01T00:00:01Z","event":"write_summary","requests":%d,\
            "first_index":%d,"last_index":1000}\
            """
                .formatted(1_001 - listed, listed + 1));
    assertThat(lines.get(1)).endsWith("\"requests\":1,\"first_index\":1001,\"last_index\":1001}");
    assertThat(lines.get(2)).contains("\"index\":1002,");
  }

  @Test
  void writesOfManyHostsNeitherPileUpBehindAStalledDiskNorHideADelete() {
    for (int i = 0; i < 20_000; i++) {
      write(new Subject("m", "", "host" + i), 1, "prod/" + i);
      loop.advance(TimeUnit.SECONDS.toNanos(1));
    }
    RangeDeletion.Range all = new RangeDeletion.Range(KeyRange.ALL, 2L);
    log.deleted(CALLER, new RangeDeletion(List.of(all), 7, Fate.APPLIED));
    loop.drainWorker();

    assertThat(String.join("", lines)).hasSizeLessThan(Kind.LASTING.bytesPerWindow + 500);
    assertThat(lines).last().asString().contains("\"event\":\"delete\"");
    loop.advance(AuditLog.WINDOW_NANOS);
    loop.drainWorker();
    assertThat(lines).last().asString().contains("write_summary", "\"last_index\":20000");
  }
}
