package raftkv.cli.ui;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.Permission;

/**
 * The keys between two bounds, in a form that can be intersected.
 *
 * @param to exclusive; null for no bound
 */
record Span(ByteString from, @Nullable ByteString to) {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final Comparator<@Nullable ByteString> END_ORDER = Comparator.nullsLast(ORDER);
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  static ByteString bytes(String key) {
    return ByteString.copyFrom(Keys.toBytes(key));
  }

  static Span key(String key) {
    return new Span(bytes(key), bytes(key).concat(ZERO));
  }

  static Span prefix(String prefix) {
    return of(Permission.of(Permission.Access.READ, KeyRange.prefix(prefix)));
  }

  static Span of(Permission permission) {
    ByteString key = permission.key();
    if (permission.isSingleKey()) {
      return new Span(key, key.concat(ZERO));
    }
    return new Span(
        permission.isAllKeys() ? ByteString.EMPTY : key,
        permission.isOpenEnded() ? null : permission.rangeEnd());
  }

  /** Sorts spans, and joins those that touch. */
  static List<Span> union(List<Span> spans) {
    List<Span> joined = new ArrayList<>();
    for (Span next : spans.stream().sorted(Comparator.comparing(Span::from, ORDER)).toList()) {
      int last = joined.size() - 1;
      if (last < 0 || END_ORDER.compare(joined.get(last).to, next.from) < 0) {
        joined.add(next);
      } else if (END_ORDER.compare(joined.get(last).to, next.to) < 0) {
        joined.set(last, new Span(joined.get(last).from, next.to));
      }
    }
    return joined;
  }

  /** The parts of other spans that are also in this one. */
  List<Span> within(List<Span> others) {
    return others.stream()
        .map(other -> startingAt(other.from).endingAt(other.to))
        .filter(common -> !common.isEmpty())
        .toList();
  }

  Span startingAt(ByteString first) {
    return ORDER.compare(first, from) > 0 ? new Span(first, to) : this;
  }

  Span endingAt(@Nullable ByteString end) {
    return END_ORDER.compare(end, to) < 0 ? new Span(from, end) : this;
  }

  /** What follows another span. */
  Span after(Span other) {
    return other.to == null ? new Span(from, from) : startingAt(other.to);
  }

  boolean isEmpty() {
    return END_ORDER.compare(from, to) >= 0;
  }

  /** The simplest form. The span must not be empty. */
  KeyRange keys() {
    String first = Keys.of(from.toByteArray());
    if (equals(prefix(first))) {
      return KeyRange.prefix(first);
    }
    if (from.concat(ZERO).equals(to)) {
      return KeyRange.key(first);
    }
    return KeyRange.between(first, to == null ? "" : Keys.of(to.toByteArray()));
  }
}
