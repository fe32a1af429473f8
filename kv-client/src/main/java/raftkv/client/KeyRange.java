package raftkv.client;

/** A set of keys: one key, those with a prefix, or those between two bounds. */
public sealed interface KeyRange {
  /** One key. */
  static KeyRange key(String key) {
    return new Key(key);
  }

  /** All keys with this prefix; with an empty prefix, all keys. */
  static KeyRange prefix(String prefix) {
    return new Prefix(prefix);
  }

  /** All keys. */
  static KeyRange all() {
    return new Prefix("");
  }

  /**
   * The keys between two bounds, compared bytewise.
   *
   * @param from the first key; empty for no bound
   * @param to the exclusive upper bound; empty for no bound
   */
  static KeyRange between(String from, String to) {
    return from.isEmpty() && to.isEmpty() ? all() : new Between(from, to);
  }

  /** One key. */
  record Key(String key) implements KeyRange {}

  /** All keys with this prefix. */
  record Prefix(String prefix) implements KeyRange {}

  /**
   * The keys between two bounds, of which one may be missing.
   *
   * @param from the first key; empty for no bound
   * @param to the exclusive upper bound; empty for no bound
   */
  record Between(String from, String to) implements KeyRange {
    /** Requires at least one bound; use {@link KeyRange#all} for none. */
    public Between {
      if (from.isEmpty() && to.isEmpty()) {
        throw new IllegalArgumentException("a range requires at least one bound");
      }
    }
  }
}
