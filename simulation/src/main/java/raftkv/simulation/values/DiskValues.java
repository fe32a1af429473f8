package raftkv.simulation.values;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.disk.SimFile;
import raftkv.storage.DataDirectory;
import raftkv.storage.values.ValueNames;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/** Inspects the values and checkpoints on a disk, in no virtual time and without faults. */
public final class DiskValues {
  private static final Pattern SEGMENT =
      Pattern.compile(DataDirectory.SEGMENT_PREFIX + "([0-9]+)\\.wal");
  private static final int HEADER_BYTES = 64;
  private static final int MEMBERSHIP_SIZE_OFFSET = 40;
  private static final int CHUNK_HEAD_BYTES = 12;
  private static final int HANDLE_ITEM = 7;

  private final SimDisk disk;
  private final Map<String, Long> ids = new LinkedHashMap<>();

  /** Parsed when a checkpoint is published, so later damage does not hide what it refers to. */
  private final Map<SimFile, List<ValueHandle>> parsed = new LinkedHashMap<>();

  DiskValues(SimDisk disk) {
    this.disk = disk;
  }

  /** The file id of a segment or value file; 0 for any other name. */
  static long idOf(String name) {
    Matcher segment = SEGMENT.matcher(name);
    return segment.matches()
        ? ValueLocation.fileOfSegment(Long.parseLong(segment.group(1)))
        : ValueNames.idOf(name);
  }

  public static long fileOf(ValueHandle handle) {
    return ValueLocation.file(handle.location());
  }

  public static int offsetOf(ValueHandle handle) {
    return (int) ValueLocation.offset(handle.location());
  }

  static boolean isCheckpoint(String name) {
    return name.startsWith(DataDirectory.SNAPSHOT_PREFIX) && name.endsWith(".snap");
  }

  /** The names of the segments and value files, by id. */
  public SortedMap<Long, String> names() {
    SortedMap<Long, String> names = new TreeMap<>();
    disk.names().forEach(name -> names.put(ids.computeIfAbsent(name, DiskValues::idOf), name));
    names.remove(0L);
    return names;
  }

  /** The names of the checkpoints, oldest first. */
  public List<String> checkpoints() {
    return disk.names().stream().filter(DiskValues::isCheckpoint).toList();
  }

  /** The size of the value files, without the WAL. */
  public long valueFileBytes() {
    return disk.names().stream()
        .filter(name -> ValueNames.idOf(name) > 0)
        .mapToLong(name -> disk.file(name).contents().remaining())
        .sum();
  }

  /** The handles that point to a missing file or to other bytes than their value. */
  public List<ValueHandle> broken(List<ValueHandle> handles) {
    Map<Long, String> names = names();
    return handles.stream()
        .filter(handle -> fileOf(handle) > 0 && !isIntact(handle, names.get(fileOf(handle))))
        .toList();
  }

  private boolean isIntact(ValueHandle handle, @Nullable String name) {
    ByteBuffer file = name == null ? ByteBuffer.allocate(0) : disk.file(name).contents();
    int offset = offsetOf(handle);
    return offset + handle.length() <= file.remaining()
        && ValueHandle.checksumOf(Bytes.wrap(file.array(), offset, handle.length()))
            == handle.checksum();
  }

  /** The handles in a checkpoint, parsed independently of the product and of the manifest. */
  List<ValueHandle> handlesIn(String checkpoint) {
    // A seed may write and delete a gigabyte of checkpoints.
    parsed.keySet().removeIf(file -> !disk.holds(file));
    return parsed.computeIfAbsent(disk.file(checkpoint), file -> parse(file.contents()));
  }

  private static List<ValueHandle> parse(ByteBuffer file) {
    ByteBuffer state = ByteBuffer.allocate(file.remaining());
    int chunk = HEADER_BYTES + file.getInt(MEMBERSHIP_SIZE_OFFSET);
    for (; file.getInt(chunk) > 0; chunk += CHUNK_HEAD_BYTES + file.getInt(chunk)) {
      state.put(file.slice(chunk + CHUNK_HEAD_BYTES, file.getInt(chunk)));
    }
    List<ValueHandle> handles = new ArrayList<>();
    for (state.flip(); state.hasRemaining(); ) {
      int length = state.getInt();
      int next = state.position() + length;
      if (state.get() == HANDLE_ITEM) {
        handles.add(new ValueHandle(state.getLong(), state.getInt(), state.getInt()));
      }
      state.position(next);
    }
    return handles;
  }
}
