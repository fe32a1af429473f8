package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import raftkv.command.Progress;
import raftkv.ports.Disk;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.storage.wal.WalConfig;

/** Runs {@code restore --skip-damaged --uncommitted} for one node, on disks without a path. */
public final class MemorySalvage {
  private MemorySalvage() {}

  /** Salvages a data directory into an empty one, and passes on the tool's warnings. */
  public static void run(
      Disk from, Disk to, NodeId self, WalConfig wal, boolean withoutUsers, Consumer<String> notes)
      throws IOException {
    RestoreRequest request =
        new RestoreRequest(
            Path.of(from.describe("")),
            new RestoreRequest.Flags(true, true, withoutUsers, false, false),
            self,
            new TreeSet<>(Set.of(self)),
            "new",
            Path.of(to.describe("")),
            RestoreRequest.DEFAULT_GAP,
            ArchiveOptions.NONE);
    Progress silent = new Progress(line -> {}, () -> 0);
    try (RestoreSource source =
        DirectorySource.read(from, from.describe(""), true, true, silent, notes)) {
      RestoreSelection selection = new RestoreSelection(source, false, notes);
      Membership members = RestoreTool.beginAnew(request, source, selection, notes);
      try (RestoreTarget target = new RestoreTarget(request, members.clusterId(), to, wal)) {
        target.write(source, selection, silent);
      }
      source.report().forEach(notes);
    }
  }
}
