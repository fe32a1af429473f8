package raftkv.service.activity;

import java.util.Arrays;
import raftkv.state.model.KeyRange;

/** Finds the prefixes of keys that end with a slash. Each is given as a length. */
final class Folders {
  private Folders() {}

  /**
   * The folder of a key that is at most {@code depth} levels below {@code from}, and ends no later
   * than {@code to}. Returns {@code from} if there is none. A leading slash is not a level.
   */
  static int end(byte[] key, int from, int to, int depth) {
    int end = from;
    int levels = 0;
    for (int i = from; i < to && levels < depth; i++) {
      if (key[i] == '/') {
        end = i + 1;
        levels += i == 0 ? 0 : 1;
      }
    }
    return end;
  }

  /** The prefix of {@link KeyRange#from} that all keys of the range share. */
  static int shared(KeyRange range) {
    byte[] from = range.from();
    byte[] end = range.end();
    if (end == null) {
      return 0;
    }
    int differs = Arrays.mismatch(from, end);
    if (differs < 0 || differs == from.length) {
      return from.length;
    }
    // The range of the prefix "a/" ends at "a0".
    boolean endsAfterPrefix =
        differs == end.length - 1 && (byte) (from[differs] + 1) == end[differs];
    return endsAfterPrefix ? differs + 1 : differs;
  }
}
