package raftkv.storage.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileAccess;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.Shortages;

/** The segment files: their names, how they are created, and how their errors are described. */
final class Segments {
  private static final String SUFFIX = ".wal";
  private static final int DIGITS = 10;

  /**
   * A new segment is written and forced in pieces of this size: the log is on the same device, and
   * its forces would wait for a large one.
   */
  static final int PIECE_BYTES = 1 << 20;

  /**
   * Read-only, so all threads share it. Its size is that of one write call. Smaller calls make a
   * segment slower to fill. Larger ones can give it larger folios in the page cache, and each
   * commit then takes more CPU time.
   */
  private static final ByteBuffer ZEROS =
      ByteBuffer.allocateDirect(PIECE_BYTES / 4).asReadOnlyBuffer();

  private Segments() {}

  static String name(long number) {
    String digits = Long.toString(number);
    String zeros = "0".repeat(Math.max(0, DIGITS - digits.length()));
    return DataDirectory.SEGMENT_PREFIX + zeros + digits + SUFFIX;
  }

  /** The numbers of all segments, ascending, without unfinished ones. */
  static List<Long> numbers(Disk disk) {
    List<Long> numbers = new ArrayList<>();
    for (String name : FileAccess.list(disk)) {
      int end = name.length() - SUFFIX.length();
      if (name.startsWith(DataDirectory.SEGMENT_PREFIX) && name.endsWith(SUFFIX)) {
        String digits = name.substring(DataDirectory.SEGMENT_PREFIX.length(), end);
        if (digits.matches("[0-9]{" + DIGITS + ",18}")) {
          numbers.add(Long.parseLong(digits));
        }
      }
    }
    numbers.sort(null);
    return numbers;
  }

  /**
   * The numbers of the segments that hold the log. If a segment says that it replaces the earlier
   * ones, these are left out.
   *
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if a segment cannot be opened, since
   *     it may be the one that replaces the others
   */
  static List<Long> inUse(Disk disk) {
    List<Long> numbers = numbers(disk);
    for (int i = numbers.size() - 1; i > 0; i--) {
      if (beginsAnew(disk, numbers.get(i))) {
        return numbers.subList(i, numbers.size());
      }
    }
    return numbers;
  }

  private static boolean beginsAnew(Disk disk, long number) {
    ByteBuffer sector = ByteBuffer.allocate(Layout.SECTOR);
    try (DiskFile file = FileAccess.open(disk, name(number))) {
      file.read(sector, 0);
    } catch (IOException e) {
      return false; // reported when the segment itself is read
    }
    return SegmentHeader.formatOf(sector) == SegmentHeader.FORMAT
        && SegmentHeader.decode(sector).number() == number
        && SegmentHeader.decode(sector).beginsAnew();
  }

  /**
   * Renames a segment file to an unused name that begins with {@code damaged-}, so that it is
   * ignored.
   */
  static void quarantine(Disk disk, String name) throws IOException {
    int copy = 0;
    String aside = "damaged-" + name;
    while (disk.exists(aside)) {
      copy++;
      aside = "damaged-" + copy + "-" + name;
    }
    disk.rename(name, aside);
  }

  /**
   * Creates a segment of zeros durably. The file has a temporary name until it is forced, so that
   * every segment is complete. Replaces a segment of that name.
   */
  static void prepare(Disk disk, long number, int sizeBytes) throws IOException {
    deleteUnfinished(disk, number);
    String unfinished = unfinished(number);
    try (DiskFile file = disk.create(unfinished)) {
      for (int at = 0; at < sizeBytes; at += PIECE_BYTES) {
        file.write(zeros(Math.min(PIECE_BYTES, sizeBytes - at)), at);
        file.force();
      }
    }
    disk.rename(unfinished, name(number));
    disk.forceDirectory();
  }

  /** Deletes the unfinished file that a failed attempt to create the segment has left. */
  static void deleteUnfinished(Disk disk, long number) throws IOException {
    String unfinished = unfinished(number);
    if (disk.exists(unfinished)) {
      disk.delete(unfinished);
    }
  }

  private static String unfinished(long number) {
    return name(number) + DataDirectory.UNFINISHED_SUFFIX;
  }

  /** That many zeros, as buffers for one write that all share one small array. */
  static ByteBuffer[] zeros(int count) {
    int size = ZEROS.capacity();
    ByteBuffer[] buffers = new ByteBuffer[(count + size - 1) / size];
    Arrays.setAll(buffers, i -> ZEROS.duplicate());
    int rest = count - (buffers.length - 1) * size;
    buffers[buffers.length - 1].limit(rest);
    return buffers;
  }

  static StorageFailure writeFailed(String call, String file, long offset, IOException cause) {
    Shortage shortage = Shortages.of(cause);
    String advice =
        shortage == null
            ? ""
            : ("; the cause may be a shortage (" + shortage.condition() + ")")
                + " rather than a disk fault: resolve it and restart";
    return new StorageFailure(
        ExitCode.WRITE_FAILED,
        call + " of " + file + " at offset " + offset + " failed: " + IoCause.of(cause) + advice,
        cause);
  }

  /**
   * The error for a start that could not write its files, because of a shortage or a broken disk.
   */
  static StorageFailure notWritten(String what, IOException cause) {
    Shortage shortage = Shortages.of(cause);
    if (shortage == null) {
      return new StorageFailure(ExitCode.WRITE_FAILED, what + ": " + IoCause.of(cause), cause);
    }
    String advice =
        shortage == Shortage.ROOM
            ? "the disk is full; free some space and try again"
            : shortage.condition() + "; resolve the shortage and try again";
    return new StorageFailure(ExitCode.UNAVAILABLE, what + ": " + advice, cause);
  }

  /** Describes damage to data that the record at offset {@code proof} shows to be durable. */
  static String notTorn(int proof) {
    return "corrupt data, not a torn write: "
        + ("the record at offset " + proof + " shows that it was fsynced");
  }

  static StorageFailure damaged(String file, long offset, String what) {
    return new StorageFailure(
        ExitCode.DAMAGED,
        "the log is damaged: "
            + file
            + " at offset "
            + offset
            + ": "
            + what
            + "; nothing was changed");
  }
}
