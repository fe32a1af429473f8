package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

final class DataDirectoryTest {
  private static final NodeId ONE = new NodeId(1);
  private static final ClusterId CLUSTER = new ClusterId(0x1234, 0x5678);
  private static final ClusterId OTHER = new ClusterId(0x9abc, 0xdef0);

  private final List<String> warnings = new ArrayList<>();
  private MemoryDisk disk = new MemoryDisk();

  @Test
  void givesAnEmptyDirectoryToTheNode() {
    DataDirectory directory = open(ONE);

    assertThat(directory.node()).isEqualTo(ONE);
    assertThat(directory.clusterId()).isNull();
    assertThat(disk.trace())
        .containsExactly(
            "lock lock",
            "create identity.tmp",
            "write identity.tmp 0+28",
            "force identity.tmp",
            "rename identity.tmp identity",
            "force directory");
  }

  @Test
  void changesNothingInItsOwnDirectory() {
    open(ONE).close();
    restart();

    open(ONE);

    assertThat(disk.trace()).containsExactly("lock lock", "force directory");
  }

  @Test
  void remembersTheCluster() {
    DataDirectory directory = open(ONE);
    directory.writeClusterId(CLUSTER);
    assertThat(directory.clusterId()).isEqualTo(CLUSTER);

    restart();

    assertThat(open(ONE).clusterId()).isEqualTo(CLUSTER);
  }

  @Test
  void writesTheClusterOnce() {
    DataDirectory directory = open(ONE);
    directory.writeClusterId(CLUSTER);
    int calls = disk.trace().size();

    directory.writeClusterId(CLUSTER);

    assertThat(disk.trace()).hasSize(calls);
  }

  @Test
  void refusesAnotherNode() {
    open(ONE);
    restart();

    refused(new NodeId(2), ExitCode.IDENTITY, "disk/identity belongs to node 1, not to node 2");
  }

  @Test
  void refusesAnotherCluster() {
    DataDirectory directory = open(ONE);
    directory.writeClusterId(CLUSTER);

    StorageFailure failure =
        catchThrowableOfType(StorageFailure.class, () -> directory.writeClusterId(OTHER));

    assertThat(failure.exitCode()).isEqualTo(ExitCode.IDENTITY);
    assertThat(failure)
        .hasMessage("disk/identity belongs to cluster %s, not to cluster %s", CLUSTER, OTHER);
    assertThat(directory.clusterId()).isEqualTo(CLUSTER);
  }

  @Test
  void refusesASecondProcessUntilTheFirstEnds() {
    DataDirectory first = open(ONE);

    refused(
        ONE, ExitCode.IDENTITY, "the data directory is in use: another process holds disk/lock");
    first.close();
    open(ONE);
  }

  @Test
  void releasesTheLockWhenItRefuses() {
    open(ONE).close();

    refused(new NodeId(2), ExitCode.IDENTITY, "disk/identity belongs to node 1, not to node 2");

    open(ONE);
  }

  @Test
  void refusesANewerFormat() {
    ByteBuffer newer = ByteBuffer.allocate(40);
    newer.put("RKVI".getBytes(StandardCharsets.US_ASCII)).putShort((short) 2);
    CRC32C crc = new CRC32C();
    crc.update(newer.array(), 0, 36);
    newer.putInt(36, (int) crc.getValue());
    disk.damage("identity", newer.array());

    refused(
        ONE,
        ExitCode.NEWER_FORMAT,
        "disk/identity has format 2, but this version supports up to 1");
  }

  @Test
  void refusesALogWithoutIdentity() throws IOException {
    disk.create("segment-0000000001.wal").close();

    refused(
        ONE,
        ExitCode.IDENTITY,
        "disk/identity is missing: cannot verify that the data in this directory belongs to this node");
  }

  @Test
  void refusesASnapshotWithoutIdentity() throws IOException {
    disk.create("snapshot-3-100").close();

    refused(
        ONE,
        ExitCode.IDENTITY,
        "disk/identity is missing: cannot verify that the data in this directory belongs to this node");
  }

  @Test
  void ignoresUnfinishedFiles() throws IOException {
    disk.create("segment-0000000001.wal.tmp").close();

    assertThat(open(ONE).node()).isEqualTo(ONE);
  }

  @Test
  void refusesADamagedIdentityIfThereIsALog() throws IOException {
    open(ONE);
    disk.create("segment-0000000001.wal").close();
    disk.forceDirectory();
    byte[] intact = disk.contents("identity");

    for (int i = 0; i < intact.length; i++) {
      byte[] flipped = intact.clone();
      flipped[i] ^= 1;
      restart();
      disk.damage("identity", flipped);
      refused(
          ONE,
          ExitCode.IDENTITY,
          "disk/identity is damaged:"
              + " cannot verify that the data in this directory belongs to this node");
    }
  }

  @Test
  void replacesADamagedIdentityIfThereIsNoLog() {
    disk.damage("identity", new byte[28]);

    assertThat(open(ONE).node()).isEqualTo(ONE);
    assertThat(warnings)
        .containsExactly(
            "disk/identity was damaged and has been recreated, since the directory holds no data");
  }

  /**
   * After a crash at any call, with any part of the unforced data lost, the old or the new identity
   * is there.
   */
  @Test
  void survivesACrashAtAnyCall() {
    boolean ended = false;
    for (int calls = 0; !ended; calls++) {
      for (PowerCutOutcome outcome : List.of(PowerCutOutcome.none(), PowerCutOutcome.all())) {
        disk = new MemoryDisk();
        DataDirectory directory = open(ONE);
        ended = becomesKnownBefore(calls, directory);
        disk = disk.crash(outcome);

        assertThat(open(ONE).clusterId()).isIn(directory.clusterId(), CLUSTER);
        assertThat(warnings).isEmpty();
      }
    }
  }

  @Test
  void refusesADiskThatCannotBeWritten() {
    disk.guard(MemoryDisk.Guard.fail("create", "Read-only file system"));

    refused(
        ONE,
        ExitCode.UNAVAILABLE,
        "disk/identity cannot be used: Read-only file system (IOException)");
  }

  @Test
  void endsTheNodeWhenTheClusterCannotBeWritten() {
    DataDirectory directory = open(ONE);
    disk.guard(MemoryDisk.Guard.fail("force", "Input/output error"));

    StorageFailure failure =
        catchThrowableOfType(StorageFailure.class, () -> directory.writeClusterId(CLUSTER));

    assertThat(failure.exitCode()).isEqualTo(ExitCode.WRITE_FAILED);
    assertThat(directory.clusterId()).isNull();
  }

  /** A full disk is not an error: the write is tried again. */
  @Test
  void writesTheClusterOnceThereIsSpace() {
    DataDirectory directory = open(ONE);
    disk.guard(MemoryDisk.Guard.fail("write", "No space left on device"));

    assertThat(directory.writeClusterId(CLUSTER)).isFalse();
    assertThat(directory.clusterId()).isNull();

    disk.guard(call -> {});
    assertThat(directory.writeClusterId(CLUSTER)).isTrue();
    restart();
    assertThat(open(ONE).clusterId()).isEqualTo(CLUSTER);
  }

  private DataDirectory open(NodeId node) {
    return DataDirectory.open(disk, node, warnings::add);
  }

  private void restart() {
    disk = disk.crash(PowerCutOutcome.none());
  }

  private void refused(NodeId node, ExitCode exitCode, String sentence) {
    StorageFailure failure = catchThrowableOfType(StorageFailure.class, () -> open(node));
    assertThat(failure).hasMessage(sentence);
    assertThat(failure.exitCode()).isEqualTo(exitCode);
  }

  /**
   * Cuts the power before the call of that number; returns whether the cluster was reported as
   * written.
   */
  private boolean becomesKnownBefore(int calls, DataDirectory directory) {
    int[] left = {calls};
    disk.guard(call -> {
      if (left[0]-- == 0) {
        throw new MemoryDisk.PowerCut(call);
      }
    });
    try {
      directory.writeClusterId(CLUSTER);
      return true;
    } catch (MemoryDisk.PowerCut expected) {
      return false;
    }
  }
}
