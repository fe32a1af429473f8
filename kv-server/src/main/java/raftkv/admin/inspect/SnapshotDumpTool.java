package raftkv.admin.inspect;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import raftkv.admin.restore.EntryDescription;
import raftkv.command.Invocation;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.state.auth.AuthSettings;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.image.KvStateReader;
import raftkv.state.image.StateListener;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Permission;
import raftkv.storage.DumpLine;
import raftkv.storage.snapshot.SnapshotDump;

/** Prints every part of a snapshot, and every item in it. */
@Command(
    name = "snapshot-dump",
    header = "Prints the contents of a snapshot-*.snap file or a backup.%n",
    customSynopsis = "  kv-server snapshot-dump [--json] FILE")
public final class SnapshotDumpTool extends Inspection {
  @Override
  void inspect(String path, Printer printer, Invocation call) throws IOException {
    Path file = Path.of(path);
    Progress progress = call.progress();
    rejectForeign(file, progress);
    Path absolute = file.toAbsolutePath().normalize();
    Path directory = absolute.getParent();
    String name = String.valueOf(absolute.getFileName());
    if (directory == null || Files.isDirectory(absolute)) {
      throw new StorageFailure(
          ExitCode.IDENTITY, file + " is a directory: specify one of its snapshot-*.snap files");
    }
    Disk disk = progress.reading(directory);
    if (!SnapshotDump.isSnapshot(disk, name)) {
      throw new StorageFailure(ExitCode.IDENTITY, file + " is not a snapshot");
    }
    progress.begin("reading", Files.size(absolute));
    SnapshotDump.dump(disk, name, KvStateReader.reporting(new Contents(name, printer)), printer);
  }

  /** Prints the items, without secrets. Their offset is always 0: only chunks have offsets. */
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
    public void authentication(AuthSettings settings) {
      printer.accept(
          DumpLine.of("auth", name, 0)
              .with("enabled", settings.enabled())
              .with("tokenKeyIndex", settings.keyIndex()));
    }

    @Override
    public void user(User user) {
      printer.accept(
          DumpLine.of("user", name, 0)
              .with("name", user.name())
              .with("hasPassword", user.hasPassword())
              .with("roles", String.join(",", user.roles())));
    }

    @Override
    public void role(Role role) {
      printer.accept(DumpLine.of("role", name, 0).with("name", role.name()));
      for (Permission permission : role.permissions()) {
        printer.accept(
            DumpLine.of("permission", name, 0)
                .with("access", permission.access().name())
                .with("key", EntryDescription.text(permission.key()))
                .with("rangeEnd", EntryDescription.text(permission.rangeEnd())));
      }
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
