package raftkv.client;

/**
 * Selects one page of a list. For the next page, see {@link #after}.
 *
 * @param prefix lists the keys that begin with it; empty for all keys
 * @param size the maximum number of entries, up to 1,000; 0 for the nodes' default of 100. A page
 *     also ends at about 1 MiB
 * @param token {@link ListPage#nextPageToken} of the previous page; empty for the first page
 * @param part whether to include the values
 * @param from the first key; empty for no bound. Like {@code to}, it cannot be combined with a
 *     prefix
 * @param to the exclusive upper bound; empty for no bound
 * @param order the sort order
 */
public record PageRequest(
    String prefix, int size, String token, Part part, String from, String to, Order order) {
  /** The parts of an entry. */
  public enum Part {
    /** Key, value and versions. */
    ENTRIES,
    /** Key and versions. */
    KEYS
  }

  /** The order of the keys, by their bytes. */
  public enum Order {
    /** Lowest key first. */
    ASCENDING,
    /** Highest key first. */
    DESCENDING
  }

  /** A page in ascending order. */
  public PageRequest(String prefix, int size, String token, Part part) {
    this(prefix, size, token, part, "", "", Order.ASCENDING);
  }

  /** The first page of entries with a prefix. */
  public static PageRequest of(String prefix) {
    return new PageRequest(prefix, 0, "", Part.ENTRIES);
  }

  /** The first page of these entries. */
  public static PageRequest of(KeyRange keys) {
    if (keys instanceof KeyRange.Prefix all) {
      return of(all.prefix());
    }
    KeyRange.Between bounds = KeyRanges.between(keys);
    return new PageRequest("", 0, "", Part.ENTRIES, bounds.from(), bounds.to(), Order.ASCENDING);
  }

  /** Returns a copy with another sort order. */
  public PageRequest in(Order other) {
    return new PageRequest(prefix, size, token, part, from, to, other);
  }

  /** Returns a copy with another page size. */
  public PageRequest withSize(int other) {
    return new PageRequest(prefix, other, token, part, from, to, order);
  }

  /** Returns a copy that includes or omits the values. */
  public PageRequest with(Part other) {
    return new PageRequest(prefix, size, token, other, from, to, order);
  }

  /** The page that follows {@code page}, which must not be the last one. */
  public PageRequest after(ListPage page) {
    return new PageRequest(prefix, size, page.nextPageToken(), part, from, to, order);
  }
}
