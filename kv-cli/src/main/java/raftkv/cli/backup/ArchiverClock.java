package raftkv.cli.backup;

import java.nio.file.Path;
import java.time.Duration;

/** The clocks of the archiver's machine. */
public interface ArchiverClock {
  ArchiverClock SYSTEM =
      new ArchiverClock() {
        @Override
        public long nanos() {
          return System.nanoTime();
        }

        @Override
        public long wallMillis() {
          return System.currentTimeMillis();
        }

        @Override
        public long modifiedMillis(Path file) {
          return file.toFile().lastModified();
        }

        @Override
        public void sleep(Duration time) throws InterruptedException {
          Thread.sleep(time.toMillis());
        }
      };

  /** The monotonic clock. */
  long nanos();

  /** The Unix time, which can jump. */
  long wallMillis();

  /** The Unix time at which a file was written. */
  long modifiedMillis(Path file);

  void sleep(Duration time) throws InterruptedException;
}
