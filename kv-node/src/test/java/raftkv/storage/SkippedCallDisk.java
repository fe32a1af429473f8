package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import raftkv.errors.DirectoryNotForced;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.ForwardingDisk;

/**
 * A disk that ignores one kind of call, as if the code did not make it: {@code force} or {@code
 * zero} with a pattern of file names, such as {@code segment-*.wal}; {@code force directory}; or
 * {@code name} with such a pattern, which is the force of the directory after a file gets such a
 * name. {@code zero} is a write of zeros into a finished segment.
 */
public final class SkippedCallDisk extends ForwardingDisk {
  private final String forgotten;

  /** The last rename is one whose force of the directory is ignored. */
  private boolean namedJustNow;

  public SkippedCallDisk(Disk disk, String forgotten) {
    super(disk);
    this.forgotten = forgotten;
  }

  private boolean forgets(String verb, String name) {
    if (!forgotten.startsWith(verb + " ")) {
      return false;
    }
    String pattern = forgotten.substring(verb.length() + 1);
    int star = pattern.indexOf('*');
    return star < 0
        ? name.equals(pattern)
        : name.startsWith(pattern.substring(0, star)) && name.endsWith(pattern.substring(star + 1));
  }

  @Override
  public DiskFile create(String name) throws IOException {
    return new Forgetful(name, super.create(name));
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return new Forgetful(name, super.open(name));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    super.rename(from, to);
    namedJustNow = forgets("name", to);
  }

  @Override
  public void delete(String name) throws IOException {
    super.delete(name);
    namedJustNow = false;
  }

  @Override
  public void forceDirectory() throws DirectoryNotForced {
    if (!namedJustNow && !forgets("force", "directory")) {
      super.forceDirectory();
    }
    namedJustNow = false;
  }

  private final class Forgetful extends ForwardingFile {
    private final String name;

    Forgetful(String name, DiskFile file) {
      super(file);
      this.name = name;
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      if (!forgets("zero", name) || !isZero(buffers)) {
        super.write(buffers, offset);
      }
    }

    private static boolean isZero(ByteBuffer[] buffers) {
      for (ByteBuffer buffer : buffers) {
        for (int at = buffer.position(); at < buffer.limit(); at++) {
          if (buffer.get(at) != 0) {
            return false;
          }
        }
      }
      return true;
    }

    @Override
    public void force() throws IOException {
      if (!forgets("force", name)) {
        super.force();
      }
    }
  }
}
