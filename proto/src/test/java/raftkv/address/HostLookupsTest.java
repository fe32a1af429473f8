package raftkv.address;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostLookupsTest {
  private static final long MILLI = 1_000_000;
  private static final List<InetAddress> FOUND = List.of(InetAddress.getLoopbackAddress());

  private final Queue<Runnable> started = new ArrayDeque<>();
  private long nowNanos;
  private long lookupMillis = 5_000;
  private final HostLookups lookups = new HostLookups(this::lookUp, () -> nowNanos);

  @Test
  void attemptsShareTheLookupOfTheirHost() {
    var first = ask("one");
    var second = ask("one");
    var other = ask("two");
    assertThat(started).hasSize(2);

    started.remove().run();

    assertThat(first).isCompletedWithValue(FOUND);
    assertThat(second).isCompletedWithValue(FOUND);
    assertThat(other).isNotDone();
  }

  @ParameterizedTest
  @CsvSource({"1, 4", "5000, 20000", "30000, 60000"})
  void theSlowerALookupTheLongerItIsReused(long tookMillis, long reusedMillis) {
    lookupMillis = tookMillis;
    var unused = ask("one");
    started.remove().run();

    nowNanos += reusedMillis * MILLI - 1;
    assertThat(ask("one")).isCompletedWithValue(FOUND);
    nowNanos++;
    assertThat(ask("one")).isNotDone();
    assertThat(started).hasSize(1);
  }

  @Test
  void aFailureIsNotReused() {
    var failed = ask("unknown");
    started.remove().run();

    assertThat(failed).isCompletedExceptionally();
    assertThat(ask("unknown")).isNotDone();
  }

  @Test
  void aLookupThatCannotStartDoesNotBlockLaterOnes() {
    var failed =
        lookups.addressesOf(
            "one",
            task -> {
              throw new RejectedExecutionException();
            });

    assertThat(failed).isCompletedExceptionally();
    assertThat(ask("one")).isNotDone();
    assertThat(started).hasSize(1);
  }

  private CompletableFuture<List<InetAddress>> ask(String host) {
    return lookups.addressesOf(host, started::add);
  }

  private List<InetAddress> lookUp(String host) throws UnknownHostException {
    nowNanos += lookupMillis * MILLI;
    if (host.equals("unknown")) {
      throw new UnknownHostException(host);
    }
    return FOUND;
  }
}
