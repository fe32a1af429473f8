package raftkv.state.model;

import java.util.Arrays;
import raftkv.raft.Bytes;

/**
 * Selects entries of a range. Filters and order apply before the limit.
 *
 * @param limit the maximum number of entries; 0 for all
 * @param content what is wanted of each entry
 */
public record RangeQuery(KeyRange range, long limit, Order order, Filter filter, Content content) {

  /** Checks the limit. */
  public RangeQuery {
    MalformedInput.unless(limit >= 0, "the limit of a range is negative");
  }

  /** All entries of the range in key order. */
  public static RangeQuery all(KeyRange range) {
    return new RangeQuery(range, 0, Order.BY_KEY, Filter.NONE, Content.ENTRIES);
  }

  /** Up to {@code limit} entries of the range in key order. */
  public static RangeQuery page(KeyRange range, long limit, boolean descending, boolean keysOnly) {
    return new RangeQuery(
        range,
        limit,
        new Order(By.KEY, descending),
        Filter.NONE,
        keysOnly ? Content.KEYS : Content.ENTRIES);
  }

  /** The query for the page after the one that ended with this key. For key order only. */
  public RangeQuery after(Bytes lastKey) {
    byte[] end = range.end();
    byte[] key = KvEntry.exact(lastKey);
    boolean precedesRange =
        order.descending
            ? end != null && Arrays.compareUnsigned(key, end) >= 0
            : Arrays.compareUnsigned(key, range.from()) < 0;
    if (precedesRange) {
      return this;
    }
    KeyRange rest =
        order.descending
            ? KeyRange.between(Bytes.wrap(range.from()), lastKey)
            : KeyRange.between(
                Bytes.wrap(Arrays.copyOf(key, key.length + 1)),
                end == null ? null : Bytes.wrap(end));
    return new RangeQuery(rest, limit, order, filter, content);
  }

  /** The same query with another limit. */
  public RangeQuery withLimit(long other) {
    return new RangeQuery(range, other, order, filter, content);
  }

  /** Whether a scan in key order can stop at the limit, because it neither sorts nor filters. */
  public boolean isSequential() {
    return order.by == By.KEY && filter.equals(Filter.NONE);
  }

  /** The number of keys that reading visits if the range has {@code count}. */
  public long visitedKeys(long count) {
    if (content == Content.COUNT) {
      return 1;
    }
    return isSequential() && limit > 0 ? Math.min(limit, count) : count;
  }

  /** What is returned of the entries. The codes are their ordinals. */
  public enum Content {
    ENTRIES,
    /** Entries without their values. */
    KEYS,
    /** Only the number of entries. */
    COUNT
  }

  /** The property by which entries are ordered. The codes are their ordinals. */
  public enum By {
    KEY,
    VERSION,
    CREATE_INDEX,
    MOD_INDEX,
    VALUE
  }

  /** The order of the entries. Equal ones keep the order of their keys. */
  public record Order(By by, boolean descending) {
    /** Ascending by key. */
    public static final Order BY_KEY = new Order(By.KEY, false);
  }

  /**
   * Keeps the entries whose indexes lie between these, inclusive; 0 for no bound.
   *
   * @param minModIndex the lowest mod index
   */
  public record Filter(
      long minModIndex, long maxModIndex, long minCreateIndex, long maxCreateIndex) {
    /** Keeps all entries. */
    public static final Filter NONE = new Filter(0, 0, 0, 0);

    /** Whether the entry is kept. */
    public boolean accepts(KvEntry entry) {
      return isWithin(entry.modIndex(), minModIndex, maxModIndex)
          && isWithin(entry.createIndex(), minCreateIndex, maxCreateIndex);
    }

    private static boolean isWithin(long index, long min, long max) {
      return index >= min && (max == 0 || index <= max);
    }
  }

  static RangeQuery read(ByteReader reader) {
    KeyRange range = KeyRange.read(reader);
    long limit = reader.eightBytes();
    Order order = new Order(one(By.values(), reader.oneByte()), reader.flag("descending"));
    Filter filter =
        new Filter(
            reader.eightBytes(), reader.eightBytes(), reader.eightBytes(), reader.eightBytes());
    return new RangeQuery(range, limit, order, filter, one(Content.values(), reader.oneByte()));
  }

  void writeTo(ByteWriter writer) {
    range.writeTo(writer);
    writer
        .eightBytes(limit)
        .oneByte(order.by.ordinal())
        .oneByte(order.descending ? 1 : 0)
        .eightBytes(filter.minModIndex)
        .eightBytes(filter.maxModIndex)
        .eightBytes(filter.minCreateIndex)
        .eightBytes(filter.maxCreateIndex)
        .oneByte(content.ordinal());
  }

  void addTo(ItemHash fingerprint) {
    range.addTo(fingerprint);
    fingerprint
        .number(limit)
        .number(order.by.ordinal())
        .number(order.descending ? 1 : 0)
        .number(filter.minModIndex)
        .number(filter.maxModIndex)
        .number(filter.minCreateIndex)
        .number(filter.maxCreateIndex)
        .number(content.ordinal());
  }

  private static <T> T one(T[] all, int code) {
    if (code >= all.length) {
      throw MalformedInput.newer("code of a range", code, all.length - 1);
    }
    return all[code];
  }
}
