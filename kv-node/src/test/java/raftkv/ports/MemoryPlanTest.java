package raftkv.ports;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The shares must add up. Raising one requires lowering another. */
class MemoryPlanTest {
  private static final long IDLE_STREAM_BYTES = 4 << 10;

  @ParameterizedTest
  @ValueSource(longs = {256, 512, 1_000, 32_768})
  void aHalfFullHeapHasRoomForAllSharesAtOnce(long megabytes) {
    long heap = megabytes << 20;
    for (long index = 0; index <= heap / 2; index += heap / 32) {
      assertThat(data(heap, index) + clients(heap)).isLessThanOrEqualTo(heap);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {48, 128, 512, 32_768})
  void aFullStoreLeavesRoomForRequestsAndTheCollector(long megabytes) {
    long heap = megabytes << 20;

    assertThat(heap - data(heap, MemoryPlan.index(heap))).isGreaterThanOrEqualTo(heap / 16 * 3);
    long sessions = MemoryPlan.storedAnswers(heap) + MemoryPlan.sessions(heap);
    assertThat(heap - data(heap, MemoryPlan.index(heap) + sessions))
        .isGreaterThanOrEqualTo(heap / 16 * 2);
  }

  @ParameterizedTest
  @ValueSource(longs = {32, 256, 4_096})
  void clientsLeaveDirectMemoryForPeersAndFiles(long megabytes) {
    long direct = megabytes << 20;
    long clients =
        MemoryPlan.responses(direct)
            + MemoryPlan.receivedData(direct)
            + MemoryPlan.largeRequests(Long.MAX_VALUE, direct);

    assertThat(direct - clients).isGreaterThanOrEqualTo(direct / 16 * 3);
  }

  /**
   * Whichever come first, the others get only what is left. Above 1 GiB, the connections' least
   * share decides.
   */
  @ParameterizedTest
  @ValueSource(longs = {256, 512, 1_000})
  void connectionsAndWatchesTogetherFitBesideAHalfFullStore(long megabytes) {
    long heap = megabytes << 20;
    long state = heap / 16 * 9;
    long connectionsFirst = MemoryPlan.busyConnections(heap, state, 0);
    long watchesSecond = MemoryPlan.streamsAndWatches(heap, state + connectionsFirst);
    long watchesFirst = heap / 8;
    long connectionsSecond = MemoryPlan.busyConnections(heap, state, watchesFirst);

    assertThat(state + connectionsFirst + watchesSecond).isLessThan(heap / 16 * 15);
    assertThat(state + watchesFirst + connectionsSecond).isLessThan(heap / 16 * 15);
    assertThat(MemoryPlan.busyConnections(heap, state, watchesSecond)).isEqualTo(connectionsFirst);
  }

  private static long data(long heap, long index) {
    long caches = 4 * MemoryPlan.logCache(heap) + MemoryPlan.valueCache(heap);
    return index + MemoryPlan.history(heap, index) + caches + MemoryPlan.stateHashes(heap);
  }

  private static long clients(long heap) {
    return MemoryPlan.watches(heap)
        + MemoryPlan.streams(heap) * IDLE_STREAM_BYTES
        + MemoryPlan.heldWrites(heap)
        + MemoryPlan.largeRequests(heap, Long.MAX_VALUE);
  }
}
