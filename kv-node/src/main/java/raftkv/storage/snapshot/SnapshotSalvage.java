package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.StateHash;
import raftkv.ports.StateImage;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.LogPosition;
import raftkv.storage.FileAccess;
import raftkv.storage.io.BitFlips;
import raftkv.storage.io.IoCause;

/**
 * Reads the usable chunks of a quarantined snapshot, for a salvage. Each chunk has its own
 * checksum, so neither the header, the footer nor the manifest has to be intact.
 *
 * @param position the snapshot's last entry, according to its file name
 */
public record SnapshotSalvage(Disk disk, String name, LogPosition position) {
  private static final int SEARCH_BYTES = 64 << 10;
  private static final int PAGE_BYTES = 4 << 10;

  /** Returns the newest quarantined snapshot, or null. */
  public static @Nullable SnapshotSalvage newest(Disk disk) {
    SnapshotSalvage newest = null;
    for (String name : FileAccess.list(disk)) {
      LogPosition position = Quarantine.position(name);
      if (position != null && (newest == null || position.index() > newest.position.index())) {
        newest = new SnapshotSalvage(disk, name, position);
      }
    }
    return newest;
  }

  /**
   * Reads the whole state, correcting one flipped bit in each chunk. A correction counts only if
   * the state hash in the footer confirms it.
   *
   * @return null if a part of the state is lost
   */
  public @Nullable StateImage readAll(StateReader reader) {
    try (DiskFile file = FileAccess.open(disk, name)) {
      boolean corrected = false;
      long offset = firstChunk(file);
      for (int number = 1; offset >= 0; number++) {
        Bytes state = chunkAt(file, offset, number);
        Bytes usable = state == null ? correctedChunkAt(file, offset) : state;
        if (usable == null) {
          break;
        }
        corrected |= state == null;
        reader.take(usable);
        offset += ChunkHeader.HEAD_BYTES + usable.length();
      }
      StateImage image = reader.finish();
      StateHash recorded = hashInFooter(file, offset);
      boolean confirmed = recorded == null ? !corrected : recorded.equals(image.hash());
      return confirmed && image.index() == position.index() ? image : null;
    } catch (IllegalArgumentException incomplete) {
      return null;
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /**
   * Passes on the intact chunks, in order.
   *
   * @param lost called wherever chunks may be missing, which includes the end
   */
  public void readIntact(Consumer<Bytes> chunks, Runnable lost) {
    try (DiskFile file = FileAccess.open(disk, name)) {
      int last = 0;
      for (long at = search(file, 0, 0); at >= 0; at = search(file, at, last)) {
        int number = ChunkHeader.decode(read(file, at, ChunkHeader.HEAD_BYTES)).number();
        Bytes state = Check.present(chunkAt(file, at, number), "the search found a chunk");
        if (number > last + 1) {
          lost.run();
        }
        chunks.accept(state);
        last = number;
        at += ChunkHeader.HEAD_BYTES + state.length();
      }
      lost.run();
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** The offset of the first chunk, or -1. It is searched for if the header is damaged. */
  private long firstChunk(DiskFile file) throws IOException {
    try {
      byte[] fixed = read(file, 0, SnapshotHeader.FIXED_BYTES);
      return (long) SnapshotHeader.FIXED_BYTES + SnapshotHeader.membershipBytes(fixed);
    } catch (DamagedSnapshot damaged) {
      return search(file, 0, 0);
    }
  }

  /** Returns the offset of the next intact chunk with a number above {@code last}, or -1. */
  private long search(DiskFile file, long from, int last) throws IOException {
    long sizeBytes = file.sizeBytes();
    for (long start = from; start < sizeBytes; start += SEARCH_BYTES) {
      ByteBuffer window = ByteBuffer.wrap(read(file, start, SEARCH_BYTES + Long.BYTES));
      for (int i = 0; i < SEARCH_BYTES; i++) {
        int length = window.getInt(i);
        int number = window.getInt(i + Integer.BYTES);
        // Any two neighboring chunks fill more than a window, which spares most checksums.
        long highest = last + 3 + 2 * (start + i - from) / SEARCH_BYTES;
        boolean plausible = length > 0 && number > last && number <= highest;
        if (plausible && chunkAt(file, start + i, number) != null) {
          return start + i;
        }
      }
    }
    return -1;
  }

  private @Nullable Bytes chunkAt(DiskFile file, long offset, int number) throws IOException {
    byte[] head = read(file, offset, ChunkHeader.HEAD_BYTES);
    ChunkHeader chunk = ChunkHeader.decode(head);
    if (chunk.number() != number || chunk.length() < 1 || chunk.length() > room(file, offset)) {
      return null;
    }
    Bytes state = Bytes.wrap(read(file, offset + ChunkHeader.HEAD_BYTES, chunk.length()));
    return chunk.checksum() == ChunkHeader.checksum(head, state) ? state : null;
  }

  private @Nullable Bytes correctedChunkAt(DiskFile file, long offset) throws IOException {
    byte[] bytes = read(file, offset, ChunkHeader.HEAD_BYTES + room(file, offset));
    long bit = BitFlips.locateSized(bytes, 0, 0, ChunkHeader.CHECKED_HEAD_BYTES, bytes.length);
    if (bit == BitFlips.NONE) {
      return null;
    }
    BitFlips.flip(bytes, bit);
    return Bytes.wrap(bytes, ChunkHeader.HEAD_BYTES, ChunkHeader.decode(bytes).length());
  }

  /** The greatest possible length of a chunk at that offset. */
  private static int room(DiskFile file, long offset) throws IOException {
    long rest = file.sizeBytes() - offset - ChunkHeader.HEAD_BYTES;
    return Math.clamp(rest, 0, ChunkHeader.MAX_BYTES);
  }

  private @Nullable StateHash hashInFooter(DiskFile file, long offset) {
    try {
      return SnapshotFooter.decode(read(file, offset, SnapshotFooter.SIZE_BYTES), offset).hash();
    } catch (DamagedSnapshot damaged) {
      return null;
    }
  }

  /** Bytes that cannot be read, or lie after the end of the file, are zeros. */
  private byte[] read(DiskFile file, long offset, int length) {
    byte[] bytes = new byte[length];
    for (int at = 0; at < length; ) {
      int count = (int) Math.min(length - at, PAGE_BYTES - (offset + at) % PAGE_BYTES);
      try {
        file.read(ByteBuffer.wrap(bytes, at, count), offset + at);
      } catch (IOException badSector) {
        FileAccess.refuseIfShort(disk.describe(name), badSector);
      }
      at += count;
    }
    return bytes;
  }

  private StorageFailure unreadable(IOException cause) {
    return new StorageFailure(
        ExitCode.UNAVAILABLE, disk.describe(name) + " cannot be read: " + IoCause.of(cause), cause);
  }
}
