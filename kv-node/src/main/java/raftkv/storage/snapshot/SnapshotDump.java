package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.StateReader;
import raftkv.raft.SnapshotMeta;
import raftkv.storage.DumpLine;
import raftkv.storage.MembershipDump;

/** Lists the parts of a snapshot file, up to the first damage. Only reads. */
public final class SnapshotDump implements SnapshotParser.Parts {
  /** The kind of line that only a checkpoint has. */
  public static final String MANIFEST = "manifest";

  private final String name;
  private final Consumer<DumpLine> lines;

  private SnapshotDump(String name, Consumer<DumpLine> lines) {
    this.name = name;
    this.lines = lines;
  }

  /** The names of the snapshot files in the directory, oldest first. */
  public static List<String> names(Disk disk) throws IOException {
    List<String> names = new ArrayList<>();
    for (String name : disk.list()) {
      if (SnapshotNames.position(name) != null) {
        names.add(name);
      }
    }
    return names;
  }

  /** Whether a file is a snapshot, by its name or its first bytes. */
  public static boolean isSnapshot(Disk disk, String name) throws IOException {
    if (SnapshotNames.position(name) != null) {
      return true;
    }
    try (DiskFile file = disk.open(name)) {
      ByteBuffer begin = ByteBuffer.allocate(Integer.BYTES);
      return file.read(begin, 0) == Integer.BYTES && begin.getInt(0) == SnapshotHeader.MAGIC;
    }
  }

  /**
   * Reads the file, verifies it, and passes on a line for each part.
   *
   * @param reader reads the state, and may add lines about its contents
   * @throws IOException if the file cannot be opened; a read error becomes a line about damage
   */
  public static void dump(Disk disk, String name, StateReader reader, Consumer<DumpLine> lines)
      throws IOException {
    SnapshotDump dump = new SnapshotDump(name, lines);
    try (DiskFile file = disk.open(name)) {
      dump.readAll(file, new SnapshotFileReader(file, new SnapshotParser(reader, dump)));
    }
  }

  private void readAll(DiskFile file, SnapshotFileReader reading) {
    try {
      Manifest manifest = Manifest.read(file, file.sizeBytes());
      boolean backup = manifest == null && SnapshotNames.position(name) == null;
      SnapshotParser.Verified verified =
          backup ? BackupFile.verify(file, reading) : reading.verify();
      if (manifest != null) {
        lines.accept(
            DumpLine.of(MANIFEST, name, reading.offset())
                .with("valueFiles", manifest.files().size())
                .with("backupBytes", manifest.streamBytes()));
      }
      lines.accept(
          DumpLine.of("verified", name, 0)
              .with("bytes", verified.file().sizeBytes())
              .with("hash", verified.image().hash().toString()));
    } catch (DamagedSnapshot damaged) {
      boolean newer = damaged.reason() == DamagedSnapshot.Reason.NEWER_FORMAT;
      lines.accept(
          DumpLine.of(newer ? DumpLine.NEWER : DumpLine.DAMAGE, name, damaged.offset())
              .with("what", String.valueOf(damaged.getMessage())));
    } catch (IOException unreadable) {
      lines.accept(
          DumpLine.damage(name, reading.offset(), "read failed: " + unreadable.getMessage()));
    }
  }

  @Override
  public void header(SnapshotHeader header) {
    SnapshotMeta meta = header.meta();
    lines.accept(
        DumpLine.of("snapshot", name, 0)
            .with("last", meta.lastIncluded().toString())
            .with("cluster", meta.membership().clusterId().toString()));
    MembershipDump.of(meta.membership(), name, SnapshotHeader.FIXED_BYTES).forEach(lines);
  }

  @Override
  public void chunk(ChunkHeader chunk, long offset) {
    lines.accept(
        DumpLine.of("chunk", name, offset)
            .with("number", chunk.number())
            .with("bytes", chunk.length()));
  }

  @Override
  public void footer(SnapshotFooter footer) {
    lines.accept(
        DumpLine.of("footer", name, footer.offset())
            .with("chunks", footer.chunks())
            .with("stateBytes", footer.stateBytes())
            .with("hash", footer.hash().toString()));
  }
}
