package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.command.Progress;
import raftkv.ports.DiskFile;
import raftkv.ports.StateHash;
import raftkv.raft.LogPosition;
import raftkv.state.KvStateMachine;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.KvEntry;
import raftkv.state.store.HashSum;
import raftkv.storage.io.QuietCleanup;
import raftkv.values.ValueHandle;

/** A snapshot of etcd. Its machine is empty until the restore gives it the new cluster's state. */
public record EtcdSource(
    KvStateMachine machine, DiskFile file, EtcdSnapshot snapshot, EtcdSnapshot.Contents contents)
    implements RestoreSource {
  /** Terms mean nothing outside their cluster, so etcd's is not kept. */
  private static final long TERM = 1;

  public static boolean recognizes(Path source, Progress progress) throws IOException {
    if (!Files.isRegularFile(source)) {
      return false;
    }
    try (DiskFile file = open(source, progress)) {
      return EtcdSnapshot.isOne(file);
    }
  }

  static EtcdSource read(RestoreRequest request, Progress progress, Consumer<String> notes)
      throws IOException {
    EtcdSnapshot.Options options =
        new EtcdSnapshot.Options(
            request.flags().noChecksum(),
            request.flags().withoutUsers(),
            Runtime.getRuntime().maxMemory());
    DiskFile file = open(request.source(), progress);
    try {
      EtcdSnapshot snapshot = new EtcdSnapshot(file);
      return new EtcdSource(
          KvStateMachine.empty(), file, snapshot, snapshot.read(options, progress::begin, notes));
    } catch (IOException | RuntimeException failure) {
      QuietCleanup.close(file);
      throw failure;
    }
  }

  static DiskFile open(Path source, Progress progress) throws IOException {
    Path file = source.toAbsolutePath();
    return progress.reading(file.getRoot()).open(file.toString());
  }

  @Override
  public LogPosition last() {
    return new LogPosition(contents.revision(), TERM);
  }

  @Override
  public StateHash hash() {
    HashSum sum = new HashSum();
    contents.entries().forEach(sum::add);
    contents.leases().forEach(lease -> sum.add(lease.hash()));
    contents.auth().addTo(sum);
    return sum.value();
  }

  @Override
  public NewBeginning beginning(RestoreSelection selection) {
    if (!selection.keepsLeases()) {
      // A migration keeps the locks too, because their holders continue on the new cluster.
      contents.entries().forEach(entry -> selection.keep(entry, NewBeginning.IMPORT_LEVEL));
      return NewBeginning.imported(contents.entries(), contents.leases(), contents.auth());
    }
    List<KvEntry> kept =
        contents.entries().stream()
            .filter(entry -> selection.select(entry, NewBeginning.IMPORT_LEVEL))
            .toList();
    return NewBeginning.imported(
        kept, NewBeginning.leasesOf(kept, contents.leases()), contents.auth());
  }

  @Override
  public boolean isLost(KvEntry entry) {
    return false;
  }

  @Override
  public void copyValues(BiConsumer<ValueHandle, byte[]> target, Progress progress) {
    progress.begin("copying values", machine.storedValueBytes());
    for (KvEntry entry : contents.entries()) {
      ValueHandle handle = entry.handle();
      if (handle != null && machine.get(entry.key()) != null) {
        target.accept(handle, snapshot.value(handle));
      }
    }
  }

  @Override
  public void close() {
    QuietCleanup.close(file);
  }
}
