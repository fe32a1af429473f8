package raftkv.address;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class HostLookupsTest {
  private static final List<InetAddress> FOUND = List.of(InetAddress.getLoopbackAddress());

  private final Queue<Runnable> started = new ArrayDeque<>();
  private final HostLookups lookups = new HostLookups(this::addressesOf);
  private List<InetAddress> records = FOUND;

  @Test
  void attemptsShareTheLookupOfTheirHost() {
    var first = ask("one");
    var second = ask("one");
    var other = ask("two");
    assertThat(started).hasSize(2);

    started.remove().run();

    assertThat(first.result()).isCompletedWithValue(FOUND);
    assertThat(second.result()).isCompletedWithValue(FOUND);
    assertThat(other.result()).isNotDone();
  }

  @Test
  void theLastGoodAddressesOutliveAnyNumberOfFailures() {
    complete("one");
    records = List.of();

    for (int i = 0; i < 3; i++) {
      assertThat(complete("one").result()).isCompletedExceptionally();
    }
    assertThat(ask("one").lastGood()).isEqualTo(FOUND);
  }

  @Test
  void aHostThatHasMovedIsFoundByTheNextLookup() throws UnknownHostException {
    complete("one");
    records = List.of(InetAddress.getByAddress(new byte[] {127, 0, 0, 2}));

    assertThat(complete("one").result()).isCompletedWithValue(records);
    assertThat(ask("one").lastGood()).isEqualTo(records);
  }

  @Test
  void aHostThatWasNeverFoundFailsUntilItIs() {
    records = List.of();
    assertThat(complete("one").result()).isCompletedExceptionally();

    records = FOUND;
    assertThat(complete("one").result()).isCompletedWithValue(FOUND);
  }

  @Test
  void onlyTheHostDialedLongestAgoIsForgotten() {
    for (int i = 0; i <= HostLookups.MAX_HOSTS; i++) {
      complete("host" + i);
    }

    assertThat(ask("host1").lastGood()).isEqualTo(FOUND);
    assertThat(ask("host0").lastGood()).isEmpty();
  }

  @Test
  void aLookupThatCannotStartDoesNotBlockLaterOnes() {
    var failed =
        lookups.lookUp(
            "one",
            task -> {
              throw new RejectedExecutionException();
            });

    assertThat(failed.result()).isCompletedExceptionally();
    assertThat(complete("one").result()).isCompletedWithValue(FOUND);
  }

  private HostLookups.Lookup ask(String host) {
    return lookups.lookUp(host, started::add);
  }

  private HostLookups.Lookup complete(String host) {
    return lookups.lookUp(host, Runnable::run);
  }

  private List<InetAddress> addressesOf(String host) throws UnknownHostException {
    if (records.isEmpty()) {
      throw new UnknownHostException(host);
    }
    return records;
  }
}
