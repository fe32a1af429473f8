package raftkv.bench.controlplane;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Runs the phases on one cluster. After a failed phase, it restarts what is down and continues. */
record ClusterRun(Settings settings, String system, Size size, Results results) {
  /** The phases that fail on a rejected write or an election. The others only report them. */
  private static final Set<Phase> STEADY = Set.of(Phase.COLD, Phase.UPDATES, Phase.REST);

  private static final Set<Phase> NEED_NO_KEYS = Set.of(Phase.COLD, Phase.IDLE, Phase.LOAD);

  /** An estimate per node for the log and the history. */
  private static final double OVERHEAD_GB = 2;

  /** Runs the phases, and then the action, while the cluster is still up. */
  void runIn(Path parent, Consumer<Cluster> action) {
    Path directory = parent.resolve(system);
    try {
      if (!Nodes.existIn(directory)) {
        checkFreeDisk(parent);
      }
      try (Cluster cluster = Cluster.open(settings, system, directory)) {
        runPhases(cluster);
        cluster.compactor.setPaused(true);
        action.accept(cluster);
      }
    } catch (IOException | RuntimeException failure) {
      failSetup(failure);
    }
  }

  /** A cluster compacts only during its own turn, so that the others do not pay for it. */
  void takeTurn(Cluster cluster) {
    cluster.compactor.setPaused(false);
    try {
      run(cluster, settings.turns());
    } catch (IOException failure) {
      failSetup(failure);
    }
    cluster.compactor.setPaused(true);
  }

  private void failSetup(Exception failure) {
    Figures figures = new Figures();
    figures.fail(describe(failure));
    results.add(system, size.name(), "setup", figures);
  }

  private void checkFreeDisk(Path parent) throws IOException {
    double dataGb = Math.min(settings.diskCapGb, size.keys() / 1e9 * settings.valueBytes);
    double nodeGb = Math.min(settings.diskCapGb, 2 * dataGb + OVERHEAD_GB);
    long neededGb = Math.round(nodeGb * Nodes.COUNT);
    long freeGb = parent.toFile().getUsableSpace() / 1_000_000_000;
    if (freeGb < neededGb) {
      throw new IOException(
          parent + " has " + freeGb + " GB free, and " + neededGb + " GB are needed");
    }
  }

  private void runPhases(Cluster cluster) throws IOException {
    if (settings.has(Phase.COLD)) {
      cluster.nodes.kill();
    }
    run(cluster, settings.steps());
  }

  private void run(Cluster cluster, List<Phase.Step> steps) throws IOException {
    for (Phase.Step step : steps) {
      results.add(system, size.name(), step.phase().label(), measure(cluster, step));
    }
  }

  private Figures measure(Cluster cluster, Phase.Step step) throws IOException {
    Figures figures = new Figures();
    long start = System.nanoTime();
    try {
      cluster.startAll();
      long term = cluster.term();
      run(cluster, step, figures);
      figures.put(Figures.ELECTIONS, (double) (cluster.term() - term));
    } catch (IOException | RuntimeException failure) {
      figures.fail(describe(failure));
    }
    cluster.report(figures);
    if (STEADY.contains(step.phase())) {
      figures.failUnlessZero(Figures.REJECTED);
      figures.failUnlessZero(Figures.ELECTIONS);
    }
    figures.note("took " + Math.round(Figures.secondsSince(start)) + " s");
    return figures;
  }

  private void run(Cluster cluster, Phase.Step step, Figures figures) throws IOException {
    if (cluster.pods.count() == 0 && !NEED_NO_KEYS.contains(step.phase())) {
      throw new IllegalStateException("there are no keys: run the phase load first");
    }
    WritePhases writes = new WritePhases(cluster, figures);
    switch (step.phase()) {
      case COLD -> writes.cold();
      case IDLE, REST -> writes.none(step.seconds());
      case LOAD -> writes.load(size);
      case UPDATES -> writes.updatesWithAllocation(step.seconds());
    }
  }

  /** The message of a file system's exception is only a path. */
  private static String describe(Exception failure) {
    String message = failure.getMessage();
    return message == null || failure instanceof FileSystemException ? failure.toString() : message;
  }
}
