package raftkv.storage.wal;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogSource;
import raftkv.ports.LogStore;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.raft.LogSpan;
import raftkv.storage.io.IoCause;

/**
 * Reads entries through a sparse index, and verifies the checksum, index and term of each (safety
 * rule 8.3). Keeps no file open, so segments can be deleted at any time. Used by one thread at a
 * time.
 */
final class EntryReader implements LogSource {
  /** Finds the start of a span, as {@link LogIndex#slice} does. */
  interface Index {
    @Nullable EntryRun slice(LogSpan span, int maxBytes);
  }

  private final Disk disk;
  private final Index index;
  private final LongFunction<String> names;
  private byte[] buffer = new byte[0];

  EntryReader(Disk disk, Index index, LongFunction<String> names) {
    this.disk = disk;
    this.index = index;
    this.names = names;
  }

  @Override
  public List<LogEntry> read(LogSpan span, int maxBytes) {
    return read(span, maxBytes, false);
  }

  @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
  private List<LogEntry> read(LogSpan span, int maxBytes, boolean isDirect) {
    EntryRun run = index.slice(span, maxBytes);
    if (run == null) {
      return List.of();
    }
    String name = names.apply(run.segment);
    fill(name, run.offsetOf(0), run.endOf(run.points() - 1), isDirect);
    List<LogEntry> entries = new ArrayList<>();
    boolean intact = true;
    for (int point = 0; intact && point < run.points(); point++) {
      intact = decode(run, point, span.firstIndex(), entries);
    }
    if (entries.isEmpty()) {
      throw Segments.damaged(
          disk.describe(name),
          run.offsetOf(0),
          "entry " + span.first() + " is corrupt or unreadable");
    }
    return entries;
  }

  /** Adds a seek point's entries from that index on. Returns false at a damaged one. */
  private boolean decode(EntryRun run, int point, long fromIndex, List<LogEntry> entries) {
    int at = run.offsetOf(point) - run.offsetOf(0);
    for (long next = run.firstIndexOf(point); next <= run.lastIndexOf(point); next++) {
      int size = EntryCodec.intactSizeAt(buffer, at, run.endOf(point) - run.offsetOf(0));
      if (size < 0
          || EntryCodec.indexAt(buffer, at) != next
          || EntryCodec.termAt(buffer, at) != run.term) {
        return false;
      }
      if (next >= fromIndex) {
        entries.add(copyAt(buffer, at));
      }
      at += size;
    }
    return true;
  }

  /** Copies a verified entry out of a buffer. */
  static LogEntry copyAt(byte[] source, int offset) {
    return new LogEntry(
        EntryCodec.indexAt(source, offset),
        EntryCodec.termAt(source, offset),
        Objects.requireNonNull(EntryCodec.kindAt(source, offset)),
        Bytes.wrap(Arrays.copyOfRange(source, offset, offset + EntryCodec.sizeAt(source, offset))),
        EntryCodec.HEADER_BYTES);
  }

  /** Reads a range of a file. After an error it reads page by page, to lose only the bad pages. */
  private void fill(String name, int from, int to, boolean isDirect) {
    if (buffer.length < to - from) {
      buffer = new byte[to - from];
    }
    ByteBuffer range = ByteBuffer.wrap(buffer, 0, to - from);
    String path = disk.describe(name);
    try (DiskFile file = isDirect ? disk.openDirect(name) : disk.open(name)) {
      int at = SegmentImage.readOrZero(file, path, range.slice(), from) ? to : from;
      while (at < to) {
        int end = Math.min(to, Layout.roundUp(at + 1, Layout.PAGE));
        SegmentImage.readOrZero(file, path, range.slice(at - from, end - at), at);
        at = end;
      }
    } catch (NoSuchFileException | FileNotFoundException e) {
      throw new StorageFailure(ExitCode.DAMAGED, "the log is damaged: " + path + " is missing", e);
    } catch (IOException e) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, path + " cannot be opened: " + IoCause.of(e), e);
    }
  }

  /** Like {@link #read}, with a failure as a result. A direct read bypasses the page cache. */
  LogStore.Loaded load(LogSpan span, int maxBytes, boolean isDirect) {
    try {
      return new LogStore.Loaded(read(span, maxBytes, isDirect), null);
    } catch (StorageFailure failure) {
      return new LogStore.Loaded(List.of(), failure);
    }
  }
}
