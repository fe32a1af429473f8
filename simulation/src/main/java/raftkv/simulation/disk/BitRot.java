package raftkv.simulation.disk;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.storage.DataDirectory;

/**
 * Flips bits on a disk. In the log, it flips them in data that a later record proves to have been
 * forced, or in the last write. Of the log's format, this class knows only two fields of a record:
 * the size of its entries, and the length of the forced data.
 */
public final class BitRot {
  private static final String SUFFIX = ".wal";
  private static final int RECORD_MAGIC = 0x524b5642;
  private static final int PAYLOAD_BYTES_OFFSET = 20;
  private static final int KNOWN_FORCED_OFFSET = 44;
  private static final int HEADER_BYTES = 128;

  private final SimDisk disk;
  private final RandomGenerator random;

  /** Where a bit was flipped; segments are numbered from 0, in the order of their names. */
  public record Place(int segment, int offset) {}

  public BitRot(SimDisk disk, RandomGenerator random) {
    this.disk = disk;
    this.random = random;
  }

  /** Flips some bits near each other. Flips none if no data is proven to have been forced. */
  public List<Place> flip(int bits) {
    List<String> segments = segments();
    List<Place> flipped = new ArrayList<>();
    int chosen = segments.isEmpty() ? 0 : draw(segments.size());
    SimFile file = segments.isEmpty() ? null : disk.durableFile(segments.get(chosen));
    int forced = file == null ? 0 : forcedBytes(file.durableBytes());
    int near = file == null || forced == 0 ? 0 : drawOffset(file.durableBytes(), forced);
    for (int i = 0; i < bits && file != null && forced > 0; i++) {
      int offset = Math.min(forced - 1, near + draw(64));
      file.damage(offset, 1 << draw(8));
      flipped.add(new Place(chosen, offset));
    }
    return flipped;
  }

  /**
   * Flips a bit in a record that no later one proves to have been forced. Spares records with a
   * sector of zeros, which cannot be told from torn ones. Called after a power cut.
   */
  public List<Place> flipLastWrite() {
    List<String> segments = segments();
    for (int chosen = segments.size() - 1; chosen >= 0; chosen--) {
      SimFile file = disk.file(segments.get(chosen));
      ByteBuffer bytes = file.durableBytes();
      int at = forcedBytes(bytes);
      if (at == 0) {
        continue;
      }
      if (at + HEADER_BYTES > bytes.capacity() || bytes.getInt(at) != RECORD_MAGIC) {
        break;
      }
      int length = HEADER_BYTES + bytes.getInt(at + PAYLOAD_BYTES_OFFSET);
      if (length < 0 || length > bytes.capacity() - at || hasZeroSector(bytes, at, at + length)) {
        break;
      }
      int offset = at + draw(length);
      file.damage(offset, 1 << draw(8));
      return List.of(new Place(chosen, offset));
    }
    return List.of();
  }

  private static boolean hasZeroSector(ByteBuffer bytes, int from, int to) {
    ByteBuffer zeros = ByteBuffer.allocate(SimFile.SECTOR);
    for (int at = from; at < to; at += SimFile.SECTOR) {
      if (bytes.slice(at, SimFile.SECTOR).equals(zeros)) {
        return true;
      }
    }
    return false;
  }

  private List<String> segments() {
    List<String> segments = new ArrayList<>();
    for (String name : disk.list()) {
      if (name.startsWith(DataDirectory.SEGMENT_PREFIX) && name.endsWith(SUFFIX)) {
        segments.add(name);
      }
    }
    return segments;
  }

  /** Whether a byte is durable; in the log, whether a later record proves that too. */
  public boolean canFlip(String name, int offset) {
    SimFile file = disk.durableFile(name);
    if (file == null || !disk.names().contains(name) || !file.equals(disk.file(name))) {
      return false;
    }
    ByteBuffer bytes = file.durableBytes();
    return offset < (name.endsWith(SUFFIX) ? forcedBytes(bytes) : bytes.capacity());
  }

  /** Flips one bit of a byte for which {@link #canFlip} holds. */
  public void flip(String name, int offset) {
    disk.file(name).damage(offset, 1 << draw(8));
  }

  /** Draws an offset, preferably of a byte other than 0, since most of a log is padding. */
  private int drawOffset(ByteBuffer bytes, int bound) {
    int place = draw(bound);
    for (int i = 0; i < 64 && bytes.get(place) == 0; i++) {
      place = draw(bound);
    }
    return place;
  }

  /** Length of the data that was forced, as the records of the segment prove. */
  static int forcedBytes(ByteBuffer bytes) {
    int forced = 0;
    for (int at = 0; at + HEADER_BYTES <= bytes.capacity(); at += SimFile.SECTOR) {
      if (bytes.getInt(at) == RECORD_MAGIC) {
        forced = Math.max(forced, bytes.getInt(at + KNOWN_FORCED_OFFSET));
      }
    }
    return Math.min(forced, bytes.capacity());
  }

  private int draw(int bound) {
    return (int) Xoshiro256.between(random, 0, bound - 1L);
  }
}
