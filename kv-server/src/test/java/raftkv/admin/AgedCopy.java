package raftkv.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.Settings;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.storage.snapshot.BackupBytes;

/**
 * For {@code e2e/large-restore}: writes a copy of an archive that took every file, after days of
 * one write a second. It encodes the segments itself, because the archiver's two fsyncs for each
 * would take hours.
 */
final class AgedCopy {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final int DAY_SECONDS = 86_400;
  private static final int MERGE_FILES = 300;
  private static final int KEYS = 1_000;
  private static final int HEADER_BYTES = 52;
  private static final int MERGED = 2;

  private final KvStateMachine machine = KvStateMachine.empty();
  private final Path directory;

  private AgedCopy(Path directory) {
    this.directory = directory;
    Settings.Member member = new Settings.Member(new NodeId(1), new Incarnation(1, 1));
    Settings settings =
        new Settings(new ClusterId(7, 9), List.of(member), KvLimits.DEFAULTS.encode());
    append(EntryKind.SETTINGS, settings.encode());
    apply(RaiseLevel.withDefaults(3, 1 << 20));
  }

  /** Takes a new directory and a number of days. Second N since the start has index N + 2. */
  public static void main(String[] arguments) throws IOException {
    new AgedCopy(Files.createDirectory(Path.of(arguments[0])))
        .write(Integer.parseInt(arguments[1]) * DAY_SECONDS);
  }

  private void write(int seconds) throws IOException {
    ByteArrayOutputStream unmerged = new ByteArrayOutputStream();
    for (int second = 1; second <= seconds; second++) {
      if (second % DAY_SECONDS == 1) {
        Path base = directory.resolve("base-%019d.snap".formatted(machine.appliedIndex()));
        Files.write(base, BackupBytes.of(machine.captureState(), 1));
      }
      Bytes key = Bytes.wrap(("key" + second % KEYS).getBytes(UTF_8));
      LogEntry entry = apply(new Put(null, key, KvValue.text("second " + second)));
      byte[] block = block(entry, START.plusSeconds(second));
      writeSegment(1, 0, block);
      unmerged.write(block);
      if (second % MERGE_FILES == 0) {
        writeSegment(MERGE_FILES, MERGED, unmerged.toByteArray());
        unmerged.reset();
      }
    }
  }

  private LogEntry apply(KvCommand command) {
    return append(EntryKind.COMMAND, CommandCodec.encode(command, Principal.ANONYMOUS));
  }

  private LogEntry append(EntryKind kind, Bytes body) {
    LogPosition next = new LogPosition(machine.appliedIndex() + 1, 1);
    LogEntry entry = new EntryCodec().encode(next, kind, body);
    machine.apply(entry);
    return entry;
  }

  private byte[] block(LogEntry entry, Instant time) {
    byte[] encoded = entry.encoded().toByteArray();
    ByteBuffer out = ByteBuffer.allocate(44 + encoded.length);
    out.putInt(encoded.length).putInt(~encoded.length).put(encoded).putLong(entry.index());
    out.put(HexFormat.of().parseHex(machine.hash().toString())).putLong(time.toEpochMilli());
    return putChecksum(out, Long.BYTES).array();
  }

  private void writeSegment(int entries, int flags, byte[] blocks) throws IOException {
    long last = machine.appliedIndex();
    long first = last - entries + 1;
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + blocks.length);
    out.put("RKVA".getBytes(UTF_8)).putShort((short) 1).putShort((short) flags);
    out.put(HexFormat.of().parseHex(machine.clusterId().toString()));
    out.putLong(first).putLong(last).putLong(out.capacity());
    Path file = directory.resolve("log-%019d-%019d.seg".formatted(first, last));
    Files.write(file, putChecksum(out, 0).put(blocks).array());
  }

  private static ByteBuffer putChecksum(ByteBuffer out, int from) {
    CRC32C crc = new CRC32C();
    crc.update(out.slice(from, out.position() - from));
    return out.putInt((int) crc.getValue());
  }
}
