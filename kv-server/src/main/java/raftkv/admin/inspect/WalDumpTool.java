package raftkv.admin.inspect;

import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import raftkv.admin.restore.EntryDescription;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.ports.Disk;
import raftkv.storage.DumpLine;
import raftkv.storage.wal.WalDump;

/** Prints the log in the order of its files. */
@Command(
    name = "wal-dump",
    header = "Prints every record and entry of the WAL in a data directory.%n",
    customSynopsis = "  kv-server wal-dump [--json] DIR")
public final class WalDumpTool extends Inspection {
  @Override
  void inspect(String path, Printer printer, Invocation call) throws IOException {
    Path directory = Path.of(path);
    Progress progress = call.progress();
    rejectForeign(directory, progress);
    Disk disk = progress.reading(directory);
    DirectoryIdentity.Identified identified = DirectoryIdentity.read(directory, disk, printer);
    int segments = WalDump.dump(disk, EntryDescription::of, printer);
    if (segments == 0 && identified.hasCluster()) {
      printer.accept(
          DumpLine.damage(
              "segment-0000000001.wal",
              0,
              "the file is missing: the directory has no WAL segments"));
    }
  }
}
