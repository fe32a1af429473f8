package raftkv.admin;

import java.io.IOException;
import java.nio.file.Path;
import raftkv.errors.ExitCode;
import raftkv.ports.Disk;
import raftkv.storage.DumpLine;
import raftkv.storage.wal.WalDump;

/** {@code wal-dump DIR}: prints every record and entry of the log, in the order of the files. */
record WalDumpTool(Path directory) implements Tool {
  @Override
  public ExitCode run(Printer printer, Progress progress) throws IOException, WrongFile {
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
    return printer.exitCode();
  }
}
