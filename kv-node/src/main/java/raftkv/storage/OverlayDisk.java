package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;

/**
 * Keeps all changes in memory and only reads the disk below, so that the code of a start can run
 * over a directory without changing it. For one thread; only changed pages take memory.
 */
public final class OverlayDisk implements Disk {
  private static final int PAGE_BYTES = 4096;

  private final Disk below;

  /** The files that were opened, created or renamed, by their present names. */
  private final Map<String, Content> files = new TreeMap<>();

  /** Names on the disk below that were deleted, renamed or replaced. */
  private final Set<String> hidden = new TreeSet<>();

  /** Creates the overlay; the disk below is never changed, and may be read-only. */
  public OverlayDisk(Disk below) {
    this.below = below;
  }

  @Override
  public List<String> list() throws IOException {
    TreeSet<String> names = new TreeSet<>(below.list());
    names.removeAll(hidden);
    files.keySet().stream().filter(this::isAdded).forEach(names::add);
    return List.copyOf(names);
  }

  @Override
  public boolean exists(String name) throws IOException {
    return hidden.contains(name) ? isAdded(name) : below.exists(name);
  }

  private boolean isAdded(String name) {
    return hidden.contains(name) && files.containsKey(name);
  }

  @Override
  public DiskFile create(String name) throws IOException {
    if (exists(name)) {
      throw new FileAlreadyExistsException(name);
    }
    hidden.add(name);
    files.put(name, new Content(null));
    return open(name);
  }

  @Override
  public DiskFile open(String name) throws IOException {
    Content content = content(name);
    return new OverlayFile(content.original == null ? null : below.open(content.original), content);
  }

  private Content content(String name) throws IOException {
    if (hidden.contains(name) && !isAdded(name)) {
      throw new NoSuchFileException(name);
    }
    return files.computeIfAbsent(name, Content::new);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Content content = content(from);
    delete(from);
    hidden.add(to);
    files.put(to, content);
  }

  @Override
  public void delete(String name) throws IOException {
    if (!exists(name)) {
      throw new NoSuchFileException(name);
    }
    files.remove(name);
    hidden.add(name);
  }

  @Override
  public void forceDirectory() {
    // Nothing here is meant to last.
  }

  @Override
  public @Nullable Lock tryLock(String name) {
    return () -> {};
  }

  @Override
  public long freeSpaceBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public String describe(String name) {
    return below.describe(name);
  }

  private static final class Content {
    /** The name on the disk below; null for a new file. */
    final @Nullable String original;

    /** The changed pages, by offset. */
    final NavigableMap<Long, byte[]> pages = new TreeMap<>();

    long writtenEnd;

    Content(@Nullable String original) {
      this.original = original;
    }
  }

  private record OverlayFile(@Nullable DiskFile original, Content content) implements DiskFile {
    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      long at = offset;
      for (ByteBuffer buffer : buffers) {
        while (buffer.hasRemaining()) {
          at += writePage(buffer, at);
          content.writtenEnd = Math.max(content.writtenEnd, at);
        }
      }
    }

    /** Recovery mostly writes zeros to new files, or the bytes that are there: neither is kept. */
    private int writePage(ByteBuffer source, long at) throws IOException {
      int skip = (int) (at % PAGE_BYTES);
      int count = Math.min(source.remaining(), PAGE_BYTES - skip);
      byte[] before = new byte[PAGE_BYTES];
      read(ByteBuffer.wrap(before), at - skip);
      byte[] after = before.clone();
      source.get(after, skip, count);
      if (!Arrays.equals(before, after)) {
        content.pages.put(at - skip, after);
      }
      return count;
    }

    @Override
    public int read(ByteBuffer target, long offset) throws IOException {
      int start = target.position();
      long end = offset + (original == null ? 0 : original.read(target, offset));
      for (; end < content.writtenEnd && target.hasRemaining(); end++) {
        target.put((byte) 0);
      }
      for (var page : content.pages.subMap(offset - offset % PAGE_BYTES, end).entrySet()) {
        long from = Math.max(offset, page.getKey());
        int count = (int) (Math.min(end, page.getKey() + PAGE_BYTES) - from);
        target.put(
            start + (int) (from - offset), page.getValue(), (int) (from % PAGE_BYTES), count);
      }
      return (int) (end - offset);
    }

    @Override
    public void force() {
      // Nothing here is meant to last.
    }

    @Override
    public long sizeBytes() throws IOException {
      return Math.max(content.writtenEnd, original == null ? 0 : original.sizeBytes());
    }

    @Override
    public void close() throws IOException {
      if (original != null) {
        original.close();
      }
    }
  }
}
