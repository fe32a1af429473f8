package raftkv.cli.backup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.cluster.BackupReports;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Progress;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ReportBackupRequest;

/** Moves a single backup, and shows its progress: from any node to a file, and on to a bucket. */
final class BackupTransfer {
  private static final BackupRequest REQUEST =
      BackupRequest.newBuilder().setClientReports(true).build();

  private final RootCommand root;
  private final Path target;
  private final boolean replace;
  private String clusterId = "";
  private int sender;

  BackupTransfer(RootCommand root, Path target, boolean replace) {
    this.root = root;
    this.target = target;
    this.replace = replace;
  }

  /**
   * Asks one node after the other until one has sent everything, and prints what the file holds.
   *
   * @throws KvException if no node does
   */
  void run(Duration timeout) throws IOException {
    ClusterCalls cluster = root.cluster();
    RemainingTime time = new RemainingTime(timeout);
    KvException failure = null;
    for (int i = 0; i < cluster.endpoints().size(); i++) {
      try {
        receive(cluster, i, time.rest());
        return;
      } catch (KvException refused) {
        // The reason of a node that answers says more than that another one is down.
        boolean down = refused.reason().equals(CopyFailure.NOT_CONNECTED);
        failure = failure == null || !down ? refused : failure;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private void receive(ClusterCalls cluster, int endpoint, Duration timeout) throws IOException {
    try (BackupFile file = BackupFile.beside(target);
        Messages messages = new Messages(root, file)) {
      AtExit interrupt = new AtExit(file::abandon);
      try {
        BackupResponse last = Futures.on(cluster.backup(endpoint, REQUEST, timeout, messages));
        report(messages.first, file.sizeBytes(), file.finish(target, last.getSha256(), replace));
        clusterId = messages.first.getHeader().getClusterId();
        sender = endpoint;
      } finally {
        interrupt.forget();
      }
    }
  }

  static void upload(Path file, ObjectStore store, BucketUrl object, RootCommand root)
      throws IOException {
    AtomicLong sent = new AtomicLong();
    try (Progress progress = root.progress(Files.size(file))) {
      progress.logWhenHidden("kv-cli: backup: bytes uploaded");
      store.put(object, file, bytes -> progress.show(sent.addAndGet(bytes), System.nanoTime()));
      progress.end(sent.get(), System.nanoTime());
    }
  }

  /** The cluster that the backup is of. */
  String clusterId() {
    return clusterId;
  }

  /** The backup is good even if this fails. */
  void reportSaved() {
    ReportBackupRequest saved = ReportBackupRequest.newBuilder().setBackupSaved(true).build();
    try {
      BackupReports.send(root.cluster(), sender, saved, BackupReports.TIMEOUT);
    } catch (KvException refused) {
      root.note(
          "warning: the backup is saved, but the cluster does not know of it: "
              + refused.getMessage());
    }
  }

  private void report(BackupResponse first, long bytes, long keys) {
    root.printer()
        .print(
            target
                + " has the state at index "
                + first.getIndex()
                + (": " + keys + " keys, " + bytes + " bytes, hash " + first.getStateHash()),
            new Json()
                .with("file", target.toString())
                .with("index", first.getIndex())
                .with("keys", keys)
                .with("bytes", bytes)
                .with("state_hash", first.getStateHash()));
  }

  /** Writes what arrives. Called on the client's network thread. */
  private static final class Messages implements Consumer<BackupResponse>, AutoCloseable {
    private final RootCommand root;
    private final BackupFile file;
    BackupResponse first = BackupResponse.getDefaultInstance();
    private @Nullable Progress progress;

    Messages(RootCommand root, BackupFile file) {
      this.root = root;
      this.file = file;
    }

    @Override
    public void accept(BackupResponse message) {
      Progress shown = progress;
      if (shown == null) {
        first = message;
        shown = root.progress(message.getSizeBytes());
        shown.logWhenHidden("kv-cli: backup: bytes received");
        progress = shown;
      }
      try {
        if (file.sizeBytes() == 0) {
          file.requireSpace(first.getSizeBytes());
        }
        for (ByteBuffer part : message.getData().asReadOnlyByteBufferList()) {
          file.write(part);
        }
      } catch (IOException full) {
        throw new UncheckedIOException(full);
      }
      if (message.getSha256().isEmpty()) {
        shown.show(file.sizeBytes(), System.nanoTime());
      } else {
        shown.end(file.sizeBytes(), System.nanoTime());
      }
    }

    @Override
    public void close() {
      if (progress != null) {
        progress.close();
      }
    }
  }
}
