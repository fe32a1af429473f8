package raftkv.storage;

import java.util.HashSet;
import java.util.Set;
import raftkv.storage.values.ValueFiles;
import raftkv.storage.values.ValueNames;

/** Puts a page cache and a slow device under the value files of a disk, and counts their reads. */
public final class ColdVolume {
  private static final int PAGE_BYTES = 4 << 10;

  /** The calls of any kind that have read a value file. */
  public int calls;

  /** The calls that have missed the page cache. */
  public int reads;

  /** Those of them that the reader has made itself. The pool's reads overlap these. */
  public int serialReads;

  /** The bytes that these reads have brought into the page cache. */
  public long bytes;

  /** The tasks that were given to the pool. */
  public int handOvers;

  public long latencyNanos = 1_000_000;
  public long nowNanos;

  /** Whether the page cache keeps what is read. Otherwise the data is far larger than it. */
  public boolean caches = true;

  private final Set<String> cachedPages = new HashSet<>();
  private boolean onPool;

  public ColdVolume(MemoryDisk disk, ValueFiles files) {
    disk.guard(this::onCall);
    files.resources().use(this::runOnPool, () -> nowNanos);
  }

  private void runOnPool(Runnable task) {
    handOvers++;
    onPool = true;
    task.run();
    onPool = false;
  }

  /** A read is announced as "read NAME OFFSET+LENGTH". */
  private void onCall(String call) {
    String[] words = call.split("[ +]", -1);
    if (words[0].equals("read") && words[1].startsWith(ValueNames.PREFIX)) {
      calls++;
      long offset = Long.parseLong(words[2]);
      long end = offset + Long.parseLong(words[3]);
      long before = bytes;
      for (long page = offset / PAGE_BYTES; page * PAGE_BYTES < end; page++) {
        bytes += !caches || cachedPages.add(words[1] + " " + page) ? PAGE_BYTES : 0;
      }
      if (bytes > before) {
        reads++;
        serialReads += onPool ? 0 : 1;
        nowNanos += latencyNanos;
      }
    }
  }

  public void resetCounts() {
    calls = 0;
    reads = 0;
    serialReads = 0;
    bytes = 0;
    handOvers = 0;
  }
}
