package raftkv.state.store;

/**
 * A set of keys that is asked by {@link Chunk#hashOf hash}. It may also contain keys that were not
 * added, the more the fuller it is.
 */
final class KeyFilter {
  /** 8 KiB, which stay in the CPU's first cache. A power of two. */
  private static final int WORDS = 1 << 10;

  private final long[] words;

  private KeyFilter(long[] words) {
    this.words = words;
  }

  static KeyFilter empty() {
    return new KeyFilter(new long[WORDS]);
  }

  static KeyFilter full() {
    return new KeyFilter(new long[] {-1});
  }

  void add(byte[] key) {
    int hash = Chunk.hashOf(key);
    words[wordOf(hash)] |= 1L << hash;
  }

  boolean mayContain(int hash) {
    return (words[wordOf(hash)] & (1L << hash)) != 0;
  }

  /** A shift uses the lowest six bits of the hash, and this the next ones. */
  private int wordOf(int hash) {
    return (hash >>> 6) & (words.length - 1);
  }
}
