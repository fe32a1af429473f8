package raftkv.storage;

import java.util.random.RandomGenerator;

/**
 * Which unforced changes survive a power cut. A sector of 512 bytes is old or new, never mixed,
 * unless a test asks for that. Changes of the directory survive in their order, as with a journal.
 */
public interface PowerCutOutcome {
  /** How many of the unforced changes of the directory survive, oldest first. */
  int nameChanges(int pending);

  /** The surviving changes as bits, for a disk that keeps no order; bit 0 is the oldest. */
  default long nameChangeBits(int pending) {
    int surviving = nameChanges(pending);
    return surviving >= Long.SIZE ? -1 : (1L << surviving) - 1;
  }

  /**
   * How many bytes survive of one sector of an unforced write.
   *
   * @param fromLast 0 for the disk's last unforced write, 1 for the one before
   * @param sector counted from the write's first sector
   * @param length how many bytes of that sector were written
   */
  int survivingBytes(int fromLast, int sector, int length);

  /** Everything unforced is lost. */
  static PowerCutOutcome none() {
    return of(0, false);
  }

  /** Everything survives, as if only the process had ended. */
  static PowerCutOutcome all() {
    return of(Integer.MAX_VALUE, true);
  }

  /** Random sectors and changes of the directory survive. */
  static PowerCutOutcome random(RandomGenerator random) {
    return new PowerCutOutcome() {
      @Override
      public int nameChanges(int pending) {
        return random.nextInt(pending + 1);
      }

      @Override
      public int survivingBytes(int fromLast, int sector, int length) {
        return random.nextBoolean() ? length : 0;
      }
    };
  }

  /** Everything survives, but only that many bytes of the last write. */
  static PowerCutOutcome cutLastWriteAt(int bytes) {
    return new PowerCutOutcome() {
      private int left = bytes;

      @Override
      public int nameChanges(int pending) {
        return pending;
      }

      @Override
      public int survivingBytes(int fromLast, int sector, int length) {
        if (fromLast > 0) {
          return length;
        }
        int survives = Math.min(left, length);
        left -= survives;
        return survives;
      }
    };
  }

  /** Everything survives, but only those sectors of the last write whose bit is set. */
  static PowerCutOutcome sectorsOfLastWrite(long bits) {
    return new PowerCutOutcome() {
      @Override
      public int nameChanges(int pending) {
        return pending;
      }

      @Override
      public int survivingBytes(int fromLast, int sector, int length) {
        return fromLast > 0 || (bits >>> sector & 1) == 1 ? length : 0;
      }
    };
  }

  private static PowerCutOutcome of(int names, boolean writes) {
    return new PowerCutOutcome() {
      @Override
      public int nameChanges(int pending) {
        return Math.min(names, pending);
      }

      @Override
      public int survivingBytes(int fromLast, int sector, int length) {
        return writes ? length : 0;
      }
    };
  }
}
