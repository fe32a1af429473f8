package raftkv.storage.values;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import raftkv.ports.DiskFile;
import raftkv.storage.io.QuietCleanup;

/** Keeps the most recently read files open, and lends each to one thread at a time. */
final class OpenFiles {
  /** Opens a file by its id. */
  interface Opener {
    DiskFile open(long file) throws IOException;
  }

  /** A file in use, and the number of invalidations before it was lent. */
  record Loan(long id, DiskFile file, long invalidations) {}

  private final Map<Long, DiskFile> idle = new LinkedHashMap<>();
  private final Opener opener;
  private int maxIdle = 16;
  private long invalidations;

  OpenFiles(Opener opener) {
    this.opener = opener;
  }

  synchronized void limit(int files) {
    maxIdle = files;
  }

  /** Opening may wait for the device, so it holds no lock. */
  Loan borrow(long id) throws IOException {
    DiskFile file;
    long before;
    synchronized (this) {
      file = idle.remove(id);
      before = invalidations;
    }
    return new Loan(id, file == null ? opener.open(id) : file, before);
  }

  synchronized void giveBack(Loan loan) {
    if (loan.invalidations != invalidations || idle.putIfAbsent(loan.id, loan.file) != null) {
      QuietCleanup.close(loan.file);
    } else if (idle.size() > maxIdle) {
      QuietCleanup.close(idle.remove(idle.keySet().iterator().next()));
    }
  }

  /** Closes a file that is about to be deleted, since an open file keeps its disk space. */
  synchronized void invalidate(long id) {
    invalidations++;
    QuietCleanup.close(idle.remove(id));
  }

  synchronized void close() {
    maxIdle = 0;
    idle.values().forEach(QuietCleanup::close);
    idle.clear();
  }
}
