package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.node.contract.ReadRequest;
import raftkv.ports.MemoryPlan;
import raftkv.service.Callbacks;
import raftkv.service.Draft;
import raftkv.service.auth.Permit;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;

/** Which reads of large values reach the disk. */
final class ValueCacheTest extends ValueCluster {
  private static final int LIST = 40;

  private int diskReads;

  @Test
  void aRepeatedListIsCachedAlthoughWritesHaveFilledTheCache() {
    start(MemoryPlan.valueCache(1 << 30), 700);

    assertThat(diskReadsOf(0, LIST)).isEqualTo(LIST);
    assertThat(diskReadsOf(0, LIST)).isEqualTo(LIST);
    assertThat(diskReadsOf(0, LIST)).isZero();

    for (int from = LIST; from < 7 * LIST; from += LIST) {
      assertThat(diskReadsOf(from, LIST)).isEqualTo(LIST);
    }
    assertThat(diskReadsOf(0, LIST)).as("after the pages of an export").isZero();
  }

  /** The cache has room for 50 values. */
  @ParameterizedTest
  @ValueSource(ints = {5, 50})
  void listsEvictNoHotValuesAndStayWithinTheLimit(int hot) {
    start(50 * (VALUE_BYTES + 100), 50 + 3 * LIST);
    leader.machine.valueCache().clear();
    pass(200);
    assertThat(diskReadsOfGets(hot)).isEqualTo(hot);

    for (int i = 0; i < 18; i++) {
      int reads = diskReadsOf(50 + i / 3 % 3 * LIST, LIST);
      if (i % 3 == 2) {
        assertThat(reads).as("the third list").isEqualTo(hot + LIST <= 50 ? 0 : LIST);
      }
      assertThat(diskReadsOfGets(hot)).isZero();
      assertThat(cachedValues()).isLessThanOrEqualTo(50);
    }
  }

  @Test
  void aHugeListIsNotCached() {
    start(8 << 20, 2 * LIST);
    leader.machine.valueCache().clear();
    pass(200);

    for (int i = 0; i < 3; i++) {
      assertThat(diskReadsOf(0, 2 * LIST)).isEqualTo(2 * LIST);
    }
  }

  private void start(long cacheBytes, int values) {
    leader.valueCacheBytes = cacheBytes;
    start(IntStream.range(0, values).mapToObj(ValueCacheTest::name).toArray(String[]::new));
    leader.disk.guard(call -> diskReads += call.startsWith("read ") ? 1 : 0);
  }

  private static String name(int number) {
    return "k" + (1_000 + number);
  }

  private long cachedValues() {
    return leader.machine.now().range(RangeQuery.all(KeyRange.ALL)).entries().stream()
        .filter(entry -> leader.handle(entry.keyText()).cached() != null)
        .count();
  }

  private int diskReadsOfGets(int count) {
    return IntStream.range(0, count).map(number -> diskReadsOf(number, 1)).sum();
  }

  /** Reads some consecutive keys as a client would, and checks their values. */
  private int diskReadsOf(int from, int count) {
    RangeQuery query = RangeQuery.all(KeyRange.between(key(name(from)), key(name(from + count))));
    Answer<Boolean> isRight = new Answer<>();
    diskReads = 0;
    leader
        .layer()
        .service()
        .fetch(
            new ReadRequest(new ReadRequest.Linearizable(), deadline()),
            Permit.PUBLIC,
            new Callbacks<Boolean>(
                isRight, refusal -> isRight.accept(false), failure -> isRight.accept(false)),
            () -> count,
            (view, header) -> {
              List<KvEntry> entries = view.range(query, 0).entries();
              return Draft.of(entries, () -> entries.size() == count && haveTheirValues(entries));
            });
    assertThat(await(isRight)).isTrue();
    return diskReads;
  }

  private static boolean haveTheirValues(List<KvEntry> entries) {
    return entries.stream().allMatch(one -> one.value().equals(put(one.keyText()).value()));
  }
}
