package raftkv.bench.failover;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import raftkv.bench.report.Spread;

/**
 * Runs trials of several contenders in rounds, so that changes of the machine affect all of them.
 * Continues where the results end.
 */
record Campaign(Results results, Path data, int rounds, long paceNanos, double storyAboveMs) {
  /**
   * A contender and its faults.
   *
   * @param trials the total number of trials for each fault
   */
  record Part(Contender contender, List<Fault> faults, int trials) {}

  void run(List<Part> parts) throws IOException {
    for (int round = 1; round <= rounds; round++) {
      for (Part part : parts) {
        int goal = (part.trials() * round + rounds - 1) / rounds;
        if (part.faults().stream().anyMatch(fault -> done(part, fault) < goal)) {
          runGroup(part, goal);
          System.out.printf("round %d of %d, %s%n", round, rounds, part.contender().name());
          part.faults().forEach(fault -> tell(part, fault));
        }
      }
    }
  }

  private int done(Part part, Fault fault) {
    return results.of(part.contender().name(), fault).size();
  }

  private void runGroup(Part part, int goal) throws IOException {
    Story story = new Story();
    try (CommandShell hands = new CommandShell();
        Cluster cluster = Cluster.start(part.contender(), data)) {
      cluster.awaitHealthy();
      try (Prober prober = Prober.start(part.contender().newWriter(story::say), paceNanos)) {
        Trial trial = new Trial(cluster, part.contender(), prober, story, hands);
        // Faults that restart nodes come last, so that the others wait for one warm-up only.
        runTrials(trial, part, goal, false);
        runTrials(trial, part, goal, true);
      }
    }
  }

  private void runTrials(Trial trial, Part part, int goal, boolean endProcess) throws IOException {
    for (int number = 1; number <= goal; number++) {
      for (Fault fault : part.faults()) {
        if (fault.endsProcess() == endProcess && done(part, fault) < number) {
          keep(trial.run(fault));
        }
      }
    }
  }

  private void keep(Trial.Outcome outcome) throws IOException {
    results.add(outcome.result());
    if (outcome.result().gapMs() > storyAboveMs) {
      results.keep(outcome.story());
    }
  }

  private void tell(Part part, Fault fault) {
    Spread gaps = new Figures(results.of(part.contender().name(), fault)).gaps();
    System.out.printf(
        "  %s %d: gaps p50 %.0f, p99 %.0f, max %.0f ms so far%n",
        fault, gaps.count(), gaps.median(), gaps.at(99), gaps.most());
  }

  /** Prints the results of all trials so far. */
  void report(List<Part> parts) {
    System.out.println(Figures.HEAD);
    for (Part part : parts) {
      for (Fault fault : part.faults()) {
        String name = part.contender().name();
        List<TrialResult> trials = results.of(name, fault);
        if (!trials.isEmpty()) {
          System.out.println("| " + name + " | " + fault.words() + new Figures(trials).cells());
        }
      }
    }
    System.out.println();
    for (Part part : parts) {
      for (Fault fault : part.faults()) {
        results.of(part.contender().name(), fault).stream()
            .filter(trial -> trial.gapMs() > Figures.LONG_MS)
            .forEach(trial -> System.out.println(trial.explanation()));
      }
    }
  }
}
