package raftkv.admin.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.tuple;
import static raftkv.admin.etcd.SnapshotFiles.DIGEST_BYTES;
import static raftkv.admin.etcd.SnapshotFiles.HEAP;
import static raftkv.admin.etcd.SnapshotFiles.read;
import static raftkv.admin.etcd.SnapshotFiles.saved;

import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.state.lease.Lease;
import raftkv.state.model.KvEntry;
import raftkv.state.model.ValueKind;
import raftkv.values.ValueHandle;

/** Reading etcd's files: real ones, ones at our limits, and damaged ones. */
final class EtcdSnapshotTest {
  private static final EtcdSnapshot.Options STRICT = new EtcdSnapshot.Options(false, false, HEAP);

  private final List<String> notes = new ArrayList<>();

  @Test
  void keysAreThoseThatEtcdListed() throws Exception {
    EtcdSnapshot snapshot = SnapshotFiles.open(saved("history"));
    EtcdSnapshot.Contents contents = snapshot.read(STRICT, (phase, size) -> {}, notes::add);

    List<String> lines = new ArrayList<>();
    for (KvEntry entry : contents.entries()) {
      byte[] value = entry.handle() == null ? entry.valueArray() : snapshot.value(entry.handle());
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(value);
      lines.add(
          (HexFormat.of().formatHex(entry.keyArray()) + " ")
              + (HexFormat.of().formatHex(digest, 0, 8) + " " + entry.createIndex() + " ")
              + (entry.modIndex() + " " + entry.version() + " " + entry.lease()));
    }
    try (InputStream listed = SnapshotFiles.resource("history.txt")) {
      assertThat(lines).isEqualTo(new String(listed.readAllBytes(), UTF_8).lines().toList());
    }
    assertThat(contents.revision()).isEqualTo(251);
    assertThat(contents.leases())
        .extracting(Lease::id, Lease::leftMillis)
        .containsExactly(tuple(-5L, 3_600_000L), tuple(7L, 600_000L), tuple(9L, 900_000L));
    assertThat(notes).isEmpty();
  }

  @Test
  void onlyValidUtf8IsText() throws IOException {
    assertThat(read(saved("history")).entries())
        .filteredOn(entry -> entry.valueKind() == ValueKind.BYTES)
        .extracting(KvEntry::valueLength)
        .containsExactly(2, 768);
  }

  @Test
  void revisionSurvivesTheCompactionOfItsRecords() throws IOException {
    assertThat(read(saved("auth")).revision()).isEqualTo(252);
    assertThat(read(saved("empty")).revision()).isEqualTo(1);

    // etcd 3.5.30 keeps the deletions of the compacted revision, so its file cannot show this.
    DatabaseBuilder database = new DatabaseBuilder().put("k", 1, 0);
    assertThat(read(database.compaction("finishedCompactRev", 7).build()).revision()).isEqualTo(7);
    assertThat(read(database.compaction("scheduledCompactRev", 9).build()).revision()).isEqualTo(9);
  }

  @Test
  void aBumpedRevisionCountsButIsNotAKey() throws IOException {
    DatabaseBuilder database = new DatabaseBuilder().put("k", 1, 0);
    long before = read(database.build()).revision();

    EtcdSnapshot.Contents contents = read(database.bumpRevision().build());

    assertThat(contents.revision()).isEqualTo(before + 1);
    assertThat(contents.entries()).hasSize(1);
  }

  @Test
  void noKeyIsLostBetweenPasses() throws IOException {
    DatabaseBuilder builder = new DatabaseBuilder();
    List.of("c", "a", "e", "d", "b", "c").forEach(key -> builder.put(key, 1, 0));
    BoltFile database = new BoltFile(SnapshotFiles.bytes(builder.delete("d").build()));

    for (int budget = 0; budget < 500; budget += 50) {
      List<Long> revisions = new ArrayList<>();
      LiveRecords.find(database, budget, () -> {}).forEach(live -> revisions.add(live.revision()));
      assertThat(revisions).as("budget %d", budget).containsExactly(3L, 4L, 6L, 7L);
    }
  }

  @Test
  void historyLargerThanTheHeapTakesSeveralPasses() throws IOException {
    DatabaseBuilder database = new DatabaseBuilder();
    TreeSet<String> live = new TreeSet<>();
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      String key = "key" + random.nextInt(1_000);
      database.put(key, 1, 0);
      live.add(key);
    }
    for (String key : List.copyOf(live)) {
      if (random.nextInt(20) > 0) {
        database.delete(key);
        live.remove(key);
      }
    }
    byte[] file = database.build();
    List<String> phases = new ArrayList<>();

    EtcdSnapshot.Contents contents =
        SnapshotFiles.open(file)
            .read(
                new EtcdSnapshot.Options(true, false, 20_000),
                (phase, size) -> phases.add(phase),
                notes::add);

    assertThat(phases).filteredOn("scanning the history"::equals).hasSizeBetween(5, 10);
    assertThat(contents.entries()).extracting(KvEntry::keyText).isEqualTo(List.copyOf(live));
    assertThat(contents).isEqualTo(read(file));
  }

  @Test
  void keysOfMissingLeasesAreDroppedAndCounted() throws IOException {
    DatabaseBuilder database = new DatabaseBuilder().lease(1, 5).put("kept", 1, 1);
    for (int i = 0; i < 22; i++) {
      database.put("orphan\n" + i, 1, 2);
    }

    assertThat(read(database.build(), HEAP, notes::add).entries()).hasSize(1);
    assertThat(notes)
        .singleElement()
        .asString()
        .contains("(22): orphan\\x0a0, ")
        .endsWith("19 and 2 more");
  }

  @Test
  void keysAndValuesAreLimited() throws IOException {
    DatabaseBuilder database =
        new DatabaseBuilder().put("k".repeat(65_536), 0, 0).put("fits", 1_572_864, 0);
    database.put("replaced", 1_572_865, 0).put("replaced", 1, 0);
    assertThat(read(database.build()).entries()).hasSize(3);

    database.put("k".repeat(65_537), 0, 0).put("large", 1_572_865, 0);
    assertFails(
        ExitCode.USAGE,
        "keys longer than 65536 bytes (1): "
            + ("k".repeat(100) + "...; keys with values over 1572864 bytes (1): large"),
        () -> read(database.build()));
  }

  @Test
  void recordIsLimitedBeforeItIsRead() {
    byte[] file = new DatabaseBuilder().put("huge", Extent.MAX_READ_BYTES, 0).build();
    assertFails(ExitCode.USAGE, "the limit is 31457280", () -> read(file));
  }

  @Test
  @Tag("long")
  void keysPerLeaseAreLimited() throws IOException {
    DatabaseBuilder database = new DatabaseBuilder().lease(255, 5);
    for (int i = 0; i < 131_072; i++) {
      database.put("k" + i, 0, 255);
    }
    assertThat(read(database.build()).entries()).hasSize(131_072);

    byte[] file = database.put("more", 0, 255).build();
    assertFails(ExitCode.USAGE, "leases with more than 131072 keys (1): ff", () -> read(file));
  }

  @Test
  @Tag("long")
  void leasesAreLimited() throws IOException {
    DatabaseBuilder database = new DatabaseBuilder();
    for (int id = 1; id <= 1 << 20; id++) {
      database.lease(id, 5);
    }
    assertThat(read(database.build()).leases()).hasSize(1 << 20);

    byte[] file = database.lease(1 << 21, 5).build();
    assertFails(ExitCode.USAGE, "more than 1048576 leases", () -> read(file));
  }

  @Test
  void indexIsLimitedToItsShareOfTheHeap() throws IOException {
    // 384 for the lease, 48 for its key, 112 + 1 + 95 for the entry: 5/8 of 1,024.
    DatabaseBuilder database = new DatabaseBuilder().lease(1, 5).put("k", 95, 1);
    assertThat(read(database.build(), 1_024, notes::add).entries()).hasSize(1);

    byte[] file = database.put("k", 96, 1).build();
    assertFails(ExitCode.MEMORY, "set KV_HEAP=2m", () -> read(file, 1_024, notes::add));
  }

  @Test
  void treeMustNotLoopOrBeTooDeep() throws IOException {
    DatabaseBuilder database = new DatabaseBuilder().put("k", 1, 0);
    byte[] loop = database.build(root -> database.branch(List.of(database.nextPage())));
    byte[] shared = database.build(root -> database.branch(List.of(root, root)));

    assertFails(ExitCode.DAMAGED, "referenced twice", () -> read(loop));
    assertFails(ExitCode.DAMAGED, "referenced twice", () -> read(shared));
    assertThat(read(withDepth(database, BoltFile.MAX_DEPTH)).entries()).hasSize(1);
    assertFails(
        ExitCode.DAMAGED, "too deep", () -> read(withDepth(database, BoltFile.MAX_DEPTH + 1)));
  }

  private static byte[] withDepth(DatabaseBuilder database, int depth) {
    return database.build(leaf -> {
      long root = leaf;
      for (int level = 1; level < depth; level++) {
        root = database.branch(List.of(root));
      }
      return root;
    });
  }

  @Test
  void valueThatChangesAfterItWasIndexedIsNoticed() throws IOException {
    byte[] file = new DatabaseBuilder().put("k", ValueHandle.MIN_BYTES, 0).build();
    ValueHandle handle = read(file).entries().get(0).handle();
    file[(int) handle.location()]++;

    assertFails(ExitCode.UNAVAILABLE, "changed", () -> SnapshotFiles.open(file).value(handle));
  }

  @Test
  void truncationIsNoticedEvenWithoutAChecksum() throws IOException {
    byte[] intact = saved("history");
    for (int length = 0; length < intact.length - DIGEST_BYTES; length += 496) {
      byte[] file = Arrays.copyOf(intact, length);
      assertFails(ExitCode.DAMAGED, "damaged", () -> read(file));
    }
  }

  /** Without a checksum, damage may go unnoticed, but it never crashes or hangs the parser. */
  @Tag("long")
  @Test
  void randomDamageIsRejectedOrGivesAValidState() throws IOException {
    byte[] intact = saved("history");
    int rejected = 0;
    for (int seed = 0; seed < 1_500; seed++) {
      try {
        EtcdSnapshot.Contents contents = read(damaged(intact, new Random(seed)));
        assertThat(contents.entries().stream().map(KvEntry::key).distinct().count())
            .isEqualTo(contents.entries().size());
        assertThat(contents.entries()).allMatch(entry -> entry.modIndex() <= contents.revision());
      } catch (StorageFailure failure) {
        // etcd stores any bytes that a client calls a password hash.
        boolean badHash = String.valueOf(failure.getMessage()).contains("is not bcrypt");
        assertThat(failure.exitCode())
            .as("seed %d", seed)
            .isEqualTo(badHash ? ExitCode.USAGE : ExitCode.DAMAGED);
        rejected++;
      } catch (RuntimeException crash) {
        throw new AssertionError("seed " + seed, crash);
      }
    }
    assertThat(rejected).isBetween(300, 1_400);
  }

  /** Most of the file is padding, so this aims at page headers and next to bytes in use. */
  private static byte[] damaged(byte[] intact, Random random) {
    byte[] file = Arrays.copyOf(intact, intact.length - DIGEST_BYTES);
    for (int left = 1 + random.nextInt(4); left > 0; left--) {
      int at = random.nextInt(file.length / 4_096) * 4_096 + random.nextInt(80);
      if (random.nextBoolean()) {
        do {
          at = random.nextInt(file.length - 4);
        } while (file[at] == 0);
        at += random.nextInt(4);
      }
      file[at] = (byte) (random.nextBoolean() ? random.nextInt() : random.nextInt(3) - 1);
    }
    return file;
  }

  private static void assertFails(ExitCode code, String text, ThrowingCallable call) {
    assertThatExceptionOfType(StorageFailure.class)
        .isThrownBy(call)
        .withMessageContaining(text)
        .satisfies(failure -> assertThat(failure.exitCode()).isEqualTo(code));
  }
}
