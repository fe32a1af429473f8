package raftkv.bench.failover;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import raftkv.bench.failover.Gap.Ack;
import raftkv.bench.machine.Calm;

/**
 * One trial: waits until the cluster is healthy, the machine idle and writes succeed, causes the
 * fault, waits until writes succeed again, ends the fault, and waits until the cluster is healthy.
 */
final class Trial {
  private static final double NANOS_PER_MILLI = 1_000_000;
  private static final long NANOS_PER_MICRO = 1_000;

  /** The number of writes begun after the fault, or after the process ended, that must succeed. */
  private static final long RECOVERED_WRITES = 300;

  /**
   * How long to wait for an idle machine. After that, the trial runs anyway; the result says so.
   */
  private static final long CALM_SECONDS = 10;

  /** A node warms up in 30 s of load, and is replaced later until then (ADR 79). */
  private static final long WARM_UP_SECONDS = 40;

  private static final long STORY_BEFORE_MICROS = TimeUnit.MILLISECONDS.toMicros(60);
  private static final long STORY_AFTER_MICROS = TimeUnit.MILLISECONDS.toMicros(100);

  private final Cluster cluster;
  private final Contender contender;
  private final Prober prober;
  private final Story story;
  private final CommandShell hands;

  Trial(Cluster cluster, Contender contender, Prober prober, Story story, CommandShell hands) {
    this.cluster = cluster;
    this.contender = contender;
    this.prober = prober;
    this.story = story;
    this.hands = hands;
  }

  /** The time of the fault, on both clocks. */
  private record Strike(int leader, long nanos, long micros) {
    long microsAt(long atNanos) {
      return micros + (atNanos - nanos) / NANOS_PER_MICRO;
    }
  }

  /** The result, and the log lines of nodes and client around the gap. */
  record Outcome(TrialResult result, List<String> story) {}

  Outcome run(Fault fault) throws IOException {
    cluster.awaitHealthy();
    if (!fault.endsProcess()) {
      awaitWarmUp();
    }
    boolean calm = Cluster.await(CALM_SECONDS, new Calm()::isCalm);
    prober.forget();
    Cluster.await("writes that flow", prober::isSteady);
    int leader = cluster.awaitHealthy();
    cluster.newLines();
    story.forget();
    Strike strike = strike(fault, leader);
    if (fault.endsProcess()) {
      cluster.awaitEnd(leader);
    }
    long struckNanos = System.nanoTime();
    Cluster.await("writes that flow again", () -> hasRecovered(struckNanos));
    Outcome outcome = outcome(fault, strike, calm);
    takeBack(fault, leader);
    return outcome;
  }

  private void awaitWarmUp() throws IOException {
    Cluster.await("writes that flow", prober::isSteady);
    for (int id = 1; id <= contender.launch().nodes(); id++) {
      int node = id;
      Cluster.await(WARM_UP_SECONDS, () -> !contender.isWarmingUp(node));
    }
  }

  private Strike strike(Fault fault, int leader) throws IOException {
    long pid = cluster.pid(leader);
    Strike strike = new Strike(leader, System.nanoTime(), LogLine.micros(Instant.now()));
    hands.perform(fault.strike(leader, pid));
    return strike;
  }

  /**
   * Writes that began after that moment flow. A stopped process may answer for a moment longer, and
   * one that was asked to end may lead until it has said goodbye to its clients: the gap is looked
   * for from the strike on.
   */
  private boolean hasRecovered(long struckNanos) {
    List<Ack> acks = prober.acks();
    long since = acks.stream().filter(ack -> ack.dueNanos() - struckNanos > 0).count();
    return since > RECOVERED_WRITES && prober.flows();
  }

  private Outcome outcome(Fault fault, Strike strike, boolean calm) throws IOException {
    Gap gap = Gap.longest(prober.acks(), strike.nanos(), System.nanoTime());
    long longest =
        prober.acks().stream()
            .filter(ack -> ack.doneNanos() - strike.nanos() > 0)
            .mapToLong(ack -> ack.doneNanos() - ack.dueNanos())
            .max()
            .orElse(0);
    List<LogLine> lines = cluster.newLines();
    List<LogLine> others = lines.stream().filter(line -> line.node() != strike.leader()).toList();
    TrialResult result =
        new TrialResult(
            contender.name(),
            fault,
            Instant.now().toString(),
            strike.leader(),
            gap.nanos() / NANOS_PER_MILLI,
            (gap.endNanos() - strike.nanos()) / NANOS_PER_MILLI,
            longest / NANOS_PER_MILLI,
            prober.failed(),
            calm,
            Timeline.of(others, contender.words(), strike.micros()));
    return new Outcome(result, story(lines, strike, gap));
  }

  private List<String> story(List<LogLine> lines, Strike strike, Gap gap) {
    long from = Math.min(strike.micros(), strike.microsAt(gap.beginNanos())) - STORY_BEFORE_MICROS;
    long to = strike.microsAt(gap.endNanos()) + STORY_AFTER_MICROS;
    return story.tell(lines, contender.words().story(), from, to, strike.micros());
  }

  private void takeBack(Fault fault, int leader) throws IOException {
    if (fault.endsProcess()) {
      cluster.start(leader);
    } else {
      hands.perform(fault.undo(leader, cluster.pid(leader)));
    }
    cluster.awaitHealthy();
  }
}
