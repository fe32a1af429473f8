package raftkv.simulation.client;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.Backup;
import raftkv.node.contract.Requests;
import raftkv.node.contract.SnapshotRequest;
import raftkv.ports.SnapshotSource;
import raftkv.raft.Bytes;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.Timeline;
import raftkv.state.image.KvStateReader;
import raftkv.state.model.KvEntry;
import raftkv.storage.snapshot.BackupFile;

/** One attempt to download a backup from a node, as {@code kv-cli backup} does. */
public final class BackupDownload {
  private static final int PIECE_BYTES = 64 << 10;
  private static final long TIMEOUT_NANOS = 10 * Timeline.SECOND;

  private final Timeline timeline;
  private final SimNode node;
  private final SimEventLoop loop;
  private final long pauseNanos;
  private final ByteArrayOutputStream received = new ByteArrayOutputStream();
  private long index;
  private boolean complete;
  private @Nullable Refusal refusal;

  /**
   * Starts the download from a node that serves.
   *
   * @param pauseNanos how long the client waits before it reads, while the node pins the files
   */
  public BackupDownload(Timeline timeline, SimNode node, long pauseNanos) {
    this.timeline = timeline;
    this.node = node;
    this.loop = Objects.requireNonNull(node.loop());
    this.pauseNanos = pauseNanos;
    Requests requests = Objects.requireNonNull(node.requests());
    requests.backup(new SnapshotRequest(requests.nowNanos() + TIMEOUT_NANOS), this::onOpened);
  }

  private void onOpened(Outcome<Backup> outcome) {
    refusal = outcome.refusal();
    if (refusal == null) {
      index = outcome.get().file().meta().lastIncluded().index();
      timeline.after(pauseNanos, () -> loop.execute(() -> readNext(outcome.get().source())));
    }
  }

  private void readNext(SnapshotSource source) {
    source.read(
        received.size(),
        PIECE_BYTES,
        piece -> {
          Refusal failure = piece == null ? source.failure() : null;
          loop.execute(() -> take(source, piece, failure));
        });
  }

  private void take(SnapshotSource source, @Nullable Bytes piece, @Nullable Refusal failure) {
    if (piece != null && piece.length() > 0) {
      received.write(piece.array(), piece.offset(), piece.length());
      readNext(source);
      return;
    }
    source.close();
    refusal = failure;
    complete = failure == null;
  }

  public boolean isOver() {
    return complete || refusal != null || node.loop() != loop;
  }

  public boolean isComplete() {
    return complete;
  }

  /** The last index that the backup contains. */
  public long index() {
    return index;
  }

  public byte[] bytes() {
    return received.toByteArray();
  }

  /** Verifies a complete backup, and returns its entries in key order. */
  public List<KvEntry> entries() {
    SimDisk disk =
        SimDisk.holding(new Timeline(), new TreeMap<>(Collections.singletonMap("backup", bytes())));
    List<KvEntry> entries = new ArrayList<>();
    BackupFile.read(
        disk, "backup", KvStateReader.reporting(entry -> entries.add(Serialized.copy(entry))));
    return entries;
  }

  @Override
  public String toString() {
    return complete ? "complete" : refusal == null ? "no response" : refusal.toString();
  }
}
