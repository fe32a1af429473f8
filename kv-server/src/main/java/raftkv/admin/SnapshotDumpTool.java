package raftkv.admin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import raftkv.ports.Disk;
import raftkv.ports.ExitCode;
import raftkv.state.image.KvStateReader;
import raftkv.state.image.StateListener;
import raftkv.state.model.KvEntry;
import raftkv.storage.DumpLine;
import raftkv.storage.snapshot.SnapshotDump;

/** {@code snapshot-dump FILE}: prints every part of a snapshot, and every key and session in it. */
record SnapshotDumpTool(Path file) implements Tool {
  @Override
  public ExitCode run(Printer printer, Progress progress) throws IOException, WrongFile {
    Path absolute = file.toAbsolutePath().normalize();
    Path directory = absolute.getParent();
    String name = String.valueOf(absolute.getFileName());
    if (!Files.exists(absolute)) {
      throw new NoSuchFileException(file.toString(), null, "it does not exist");
    }
    if (directory == null || Files.isDirectory(absolute)) {
      throw new WrongFile(file + " is a directory: name one of its files snapshot-*.snap");
    }
    Disk disk = progress.reading(directory);
    if (!SnapshotDump.isSnapshot(disk, name)) {
      throw new WrongFile(file + " is not a snapshot");
    }
    progress.begin("reading", Files.size(absolute));
    SnapshotDump.dump(disk, name, KvStateReader.reporting(new Contents(name, printer)), printer);
    return printer.exitCode();
  }

  /** Prints keys, sessions and answers. Their offset is always 0: only chunks have offsets. */
  private record Contents(String name, Printer printer) implements StateListener {
    @Override
    public void entry(KvEntry entry) {
      printer.accept(
          DumpLine.of("entry", name, 0)
              .with("key", entry.keyText())
              .with("bytes", entry.valueLength())
              .with("kind", entry.valueKind().toString())
              .with("createIndex", entry.createIndex())
              .with("modIndex", entry.modIndex())
              .with("version", entry.version()));
    }

    @Override
    public void session(SessionFacts session) {
      printer.accept(
          DumpLine.of("session", name, 0)
              .with("client", EntryDescription.text(session.clientId()))
              .with("kind", session.kind().toString())
              .with("createIndex", session.createIndex())
              .with("lastUsedIndex", session.lastUsedIndex())
              .with("floor", session.floor())
              .with("highest", session.highest()));
    }

    @Override
    public void completed(CompletedFacts done) {
      printer.accept(
          DumpLine.of("answer", name, 0)
              .with("seqNum", done.seqNum())
              .with("index", done.index())
              .with("answer", done.what()));
    }
  }
}
