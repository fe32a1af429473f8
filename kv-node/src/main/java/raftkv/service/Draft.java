package raftkv.service;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import raftkv.state.model.KvEntry;

/**
 * A response whose values may still be on disk. Creating a draft reads no value.
 *
 * @param entries those whose values the response contains
 * @param bytes the memory to reserve before the values are loaded
 * @param response called once the values are available, on any thread. A response of unbounded size
 *     must not hold them, but read each one when it is serialized
 */
public record Draft<A>(List<KvEntry> entries, long bytes, Supplier<A> response) {
  private static final int HEADER_BYTES = 256;
  private static final int ENTRY_OVERHEAD_BYTES = 64;

  /** A response that needs no values. */
  public static <A> Draft<A> of(A response) {
    return new Draft<>(List.of(), 0, () -> response);
  }

  /** A response that consists of little more than these entries. */
  public static <A> Draft<A> of(List<KvEntry> entries, Supplier<A> response) {
    long bytes = HEADER_BYTES;
    for (KvEntry entry : entries) {
      bytes += ENTRY_OVERHEAD_BYTES + entry.sizeBytes();
    }
    return new Draft<>(entries, bytes, response);
  }

  /** The same response in a wrapper. */
  public <B> Draft<B> map(Function<A, B> wrap) {
    return new Draft<>(entries, bytes, () -> wrap.apply(response.get()));
  }
}
