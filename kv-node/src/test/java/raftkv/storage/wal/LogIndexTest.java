package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.storage.wal.WalFixture.cut;
import static raftkv.storage.wal.WalFixture.entries;
import static raftkv.storage.wal.WalFixture.entry;
import static raftkv.storage.wal.WalFixture.term;
import static raftkv.storage.wal.WalFixture.write;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogFragments;
import raftkv.ports.LogStore;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.storage.DataDirectory;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;
import raftkv.storage.PowerCutOutcomes;

/** Finding entries in the segments. */
final class LogIndexTest {
  private final MemoryDisk disk = new MemoryDisk();
  private WalFixture log = new WalFixture(disk);

  @Test
  void locatesLargeEntriesOnceDurableAndAfterARestart() throws IOException {
    List<LogEntry> written = entries(1, 80, 1, LogStore.LOCATED_BYTES - EntryCodec.HEADER_BYTES);
    log.promises = ticket -> assertThat(log.wal.locate(new LogPosition(80, 1))).isPositive();
    log.wal.append(write(1, term(1), written, 0));
    assertThat(log.wal.locate(new LogPosition(1, 1))).isEqualTo(-1);
    log.run();
    assertLocated(written);
    restart();
    assertLocated(written);
  }

  @Test
  void doesNotLocateTruncatedOrSmallEntries() throws IOException {
    log.appendAndRun(write(1, term(1), entries(1, 5, 1, 600), 0));
    log.appendAndRun(cut(2, term(2), 3, List.of(entry(3, 2, 486), entry(4, 2, 600)), 0));
    for (int run = 0; run < 2; run++) {
      assertLocated(List.of(entry(2, 1, 600), entry(4, 2, 600)));
      assertThat(List.of(new LogPosition(3, 2), new LogPosition(4, 1), new LogPosition(5, 1)))
          .allMatch(position -> log.wal.locate(position) == -1);
      restart();
    }
  }

  @Test
  void loadsFromEveryIndexAcrossRecordsMarkersAndTruncations() {
    List<LogEntry> expected = new ArrayList<>();
    for (int i = 1; i <= 20; i++) {
      List<LogEntry> batch = entries(expected.size() + 1, 7, 1, i % 3 * 300);
      expected.addAll(batch);
      log.appendAndRun(write(i, term(1), batch, 0));
      log.pass(i % 2 * WalFixture.SMALL.idleNanos());
    }
    log.appendAndRun(cut(21, term(2), 101, entries(101, 3, 2, 10), 0));
    for (int run = 0; run < 2; run++) {
      for (int from = 1; from <= 100; from++) {
        List<LogEntry> page = load(new LogSpan(1, from, 140), from * 100).entries();
        assertThat(page)
            .isNotEmpty()
            .isEqualTo(expected.subList(from - 1, Math.min(100, from - 1 + page.size())));
      }
      assertThat(load(new LogSpan(1, 101, 140), 1)).isEqualTo(new LogStore.Loaded(List.of(), null));
      assertThat(load(new LogSpan(2, 102, 102), 1).entries()).containsExactly(entry(102, 2, 10));
      restart();
    }
  }

  @Test
  void loadsUpToADamagedEntryAndThenReportsIt() {
    log.appendAndRun(write(1, term(1), entries(1, 5, 1, 600), 0));
    flip(3);

    assertThat(load(new LogSpan(1, 1, 5), 1 << 20).entries()).isEqualTo(entries(1, 2, 1, 600));
    assertThat(load(new LogSpan(1, 3, 5), 1 << 20).failure().exitCode())
        .isEqualTo(ExitCode.DAMAGED);
  }

  @Test
  void findsTheIndexSoManyBytesBack() {
    log.appendAndRun(write(1, term(1), entries(1, 500, 1, 75), 0));

    assertThat(log.wal.indexBefore(400, 0)).isEqualTo(400);
    assertThat(log.wal.indexBefore(400, 30_000)).isEqualTo(101);
    assertThat(log.wal.indexBefore(400, 30_001)).isEqualTo(100);
    assertThat(log.wal.indexBefore(400, Long.MAX_VALUE)).isZero();
  }

  @Tag("long")
  @Test
  void repairsALogOfSeveralSegmentsDespiteAPowerCutAtAnyStep() throws IOException {
    List<LogEntry> written = entries(1, 14, 1, 3_000);
    log.appendAndRun(write(1, term(1), written, 0));
    log.close();
    flip(7);
    disk.guard(call -> {
      if (call.matches("(force|create|rename|delete) .*")) {
        for (PowerCutOutcome outcome : PowerCutOutcomes.of(disk, 4)) {
          assertThat(repair(disk.afterPowerCut(outcome), written)).as(call).isEqualTo(written);
        }
      }
    });

    assertThat(repair(disk, written)).isEqualTo(written);

    disk.guard(call -> {});
    assertThat(disk.list()).noneMatch(name -> name.startsWith("repair-"));
    log = new WalFixture(disk);
    assertThat(log.recovered.facts().segments()).isGreaterThan(2);
    assertLocated(written);
  }

  /** Recovers the log; a peer provides entry 7 if it is needed. */
  private static List<LogEntry> repair(MemoryDisk from, List<LogEntry> written) {
    try (DataDirectory directory = DataDirectory.open(from, WalFixture.NODE, warning -> {})) {
      try {
        return LogRecovery.recover(directory, WalFixture.SMALL, warning -> {}).entries().toList();
      } catch (StorageFailure failure) {
        DamagedLog damaged = DamagedLog.examine(directory, WalFixture.SMALL, null);
        LogFragments found = damaged.fragments();
        assertThat(found.entries()).hasSize(written.size() - 1);
        found.store().add(List.of(written.get(6)));
        List<LogSpan> all = List.of(new LogSpan(1, 1, written.size()));
        LogFragments whole =
            new LogFragments(
                found.base(),
                found.last(),
                all,
                all,
                List.of(),
                found.hardState(),
                false,
                0,
                found.store());
        return damaged.replaceBy(whole, warning -> {}).entries().toList();
      }
    }
  }

  private void flip(long index) {
    long location = log.wal.locate(new LogPosition(index, 1));
    String name = Segments.name(location >>> 32);
    byte[] file = disk.contents(name);
    file[(int) location + 100] ^= 1;
    disk.damage(name, file);
  }

  private LogStore.Loaded load(LogSpan span, int maxBytes) {
    List<LogStore.Loaded> results = new ArrayList<>();
    log.wal.load(span, maxBytes, results::add);
    log.run();
    return results.get(0);
  }

  private void restart() {
    log.close();
    log = new WalFixture(disk);
  }

  private void assertLocated(List<LogEntry> entries) throws IOException {
    for (LogEntry entry : entries) {
      long location = log.wal.locate(entry.position());
      ByteBuffer bytes = ByteBuffer.allocate(entry.sizeBytes());
      try (DiskFile file = disk.open(Segments.name(location >>> 32))) {
        file.read(bytes, location & 0xffffffffL);
      }
      assertThat(Bytes.wrap(bytes.array())).isEqualTo(entry.encoded());
    }
  }
}
