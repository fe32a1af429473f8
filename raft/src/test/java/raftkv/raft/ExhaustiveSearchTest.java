package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;
import static raftkv.raft.ExploreBounds.Kind.ADD;
import static raftkv.raft.ExploreBounds.Kind.CAMPAIGN;
import static raftkv.raft.ExploreBounds.Kind.CRASH;
import static raftkv.raft.ExploreBounds.Kind.DUPLICATE;
import static raftkv.raft.ExploreBounds.Kind.HEARTBEAT;
import static raftkv.raft.ExploreBounds.Kind.PROPOSE;
import static raftkv.raft.ExploreBounds.Kind.READ;
import static raftkv.raft.ExploreBounds.Kind.REMOUNT;
import static raftkv.raft.ExploreBounds.Kind.REMOVE;
import static raftkv.raft.ExploreBounds.Kind.WIPE;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Visits every state that up to three nodes with the production code can reach within bounds, and
 * checks each. A term has one leader. Logs are equal at equal positions. Leaders have every
 * committed entry. Nothing is acknowledged, and no vote given, before it is durable. No vote is
 * forgotten, and no read is stale (safety rules 1.1, 2.1, 5.3), even if a follower commits before
 * its leader (ADR 131). Members change one at a time, and only voters get uncommitted entries
 * (safety rules 13.1 to 13.4, 13.9).
 *
 * <p>{@code -Dexplore.long=true} adds wider bounds, which take much longer. A failure prints all
 * steps that lead to it.
 */
class ExhaustiveSearchTest {
  private static final List<Integer> FAST = List.of();
  private static final List<Integer> ALL_SLOW = List.of(1, 2, 3);
  private static final ExploreBounds NONE = ExploreBounds.none();

  /** The state in which a search begins, and its bounds. */
  record Scene(String name, Supplier<ExploreState> start, ExploreBounds bounds) {
    @Override
    public String toString() {
      return name + ", " + bounds;
    }
  }

  /** Searches that take about a second each. */
  static List<Scene> scenes() {
    return List.of(
        new Scene(
            "read in an election",
            () -> ExploreScenes.led(FAST),
            NONE.with(READ, 1).with(CAMPAIGN, 1)),
        new Scene(
            "one voter becomes two",
            () -> ExploreScenes.ledWithSpares(1, 1),
            NONE.with(ADD, 1).with(CRASH, 1).with(CAMPAIGN, 2)));
  }

  /** Searches that take seconds each. */
  static List<Scene> mediumScenes() {
    return List.of(
        new Scene(
            "removal in an election",
            () -> ExploreScenes.led(FAST),
            NONE.with(REMOVE, 1).with(CAMPAIGN, 1)),
        new Scene(
            "read after a follower's commit",
            () -> ExploreScenes.committedByOffer(FAST),
            NONE.with(READ, 1).with(CRASH, 1).with(HEARTBEAT, 1)));
  }

  /** Searches that take a minute or two each. They run in parallel, so the longest comes first. */
  static List<Scene> largestScenes() {
    return List.of(
        new Scene(
            "old disk put back",
            () -> ExploreScenes.led(FAST),
            NONE.with(HEARTBEAT, 2).with(WIPE, 1).with(REMOUNT, 1).losing(3)),
        new Scene(
            "elections",
            () -> ExploreScenes.campaigned(FAST),
            NONE.with(CAMPAIGN, 1).with(PROPOSE, 1)));
  }

  /** Searches that take up to half a minute each. */
  static List<Scene> largerScenes() {
    return List.of(
        new Scene(
            "crash of a leader with a slow disk",
            () -> ExploreScenes.led(List.of(1)),
            NONE.with(PROPOSE, 1).with(CRASH, 1).with(CAMPAIGN, 1)),
        new Scene("slow disks", () -> ExploreScenes.campaigned(ALL_SLOW), NONE.with(CAMPAIGN, 1)),
        new Scene(
            "crash in an election",
            () -> ExploreScenes.campaigned(List.of(1)),
            NONE.with(CAMPAIGN, 1).with(CRASH, 1)),
        new Scene(
            "formation", () -> ExploreScenes.blank(FAST), NONE.with(CAMPAIGN, 2).with(WIPE, 1)),
        new Scene(
            "disk wiped while leadership changes",
            () -> ExploreScenes.led(FAST),
            NONE.with(PROPOSE, 1).with(WIPE, 1).with(CAMPAIGN, 1)),
        new Scene(
            "messages that come twice",
            () -> ExploreScenes.led(FAST),
            NONE.with(PROPOSE, 1).with(DUPLICATE, 1).with(CAMPAIGN, 1)),
        new Scene(
            "founder adds a node and is removed by it",
            () -> ExploreScenes.ledWithSpares(1, 1),
            NONE.with(ADD, 1).with(REMOVE, 1).with(CRASH, 1).with(CAMPAIGN, 2)),
        new Scene(
            "third voter in an election",
            () -> ExploreScenes.promoting(2),
            NONE.with(CAMPAIGN, 1)));
  }

  /** Searches of the same size in which a follower may commit before its leader. */
  static List<Scene> offerScenes() {
    return List.of(
        new Scene(
            "offer by a leader with a slow disk",
            () -> ExploreScenes.led(List.of(1)),
            NONE.with(PROPOSE, 1).with(HEARTBEAT, 1).with(CRASH, 1)),
        new Scene(
            "read beside an offer and a crash",
            () -> ExploreScenes.offered(FAST),
            NONE.with(READ, 1).with(CRASH, 1)),
        new Scene(
            "read beside an offer to slow disks",
            () -> ExploreScenes.offered(List.of(2, 3)),
            NONE.with(READ, 1)),
        new Scene(
            "offer to a slow disk in an election",
            () -> ExploreScenes.offered(List.of(2)),
            NONE.with(CAMPAIGN, 1)),
        new Scene(
            "a follower's commit and a wiped disk",
            () -> ExploreScenes.committedByOffer(FAST),
            NONE.with(READ, 1).with(HEARTBEAT, 1).with(WIPE, 1).losing(2)),
        new Scene(
            "a follower's commit and a removal",
            () -> ExploreScenes.committedByOffer(FAST),
            NONE.with(READ, 1).with(REMOVE, 1)),
        new Scene(
            "a follower's commit and an election",
            () -> ExploreScenes.committedByOffer(FAST),
            NONE.with(READ, 1).with(CAMPAIGN, 1).with(CRASH, 1)));
  }

  /** Searches that take minutes to hours. */
  static List<Scene> longScenes() {
    return List.of(
        new Scene("three elections", () -> ExploreScenes.campaigned(FAST), NONE.with(CAMPAIGN, 2)),
        new Scene(
            "slow disks and a crash",
            () -> ExploreScenes.campaigned(ALL_SLOW),
            NONE.with(CAMPAIGN, 1).with(CRASH, 1)),
        new Scene(
            "elections, an entry and a crash",
            () -> ExploreScenes.campaigned(FAST),
            NONE.with(CAMPAIGN, 1).with(CRASH, 1).with(PROPOSE, 1)),
        new Scene(
            "read and an entry",
            () -> ExploreScenes.led(FAST),
            NONE.with(PROPOSE, 1).with(READ, 1).with(CAMPAIGN, 1)),
        new Scene(
            "two wiped disks",
            () -> ExploreScenes.led(FAST),
            NONE.with(HEARTBEAT, 2).with(WIPE, 2)),
        new Scene(
            "old disk of any node put back",
            () -> ExploreScenes.led(FAST),
            NONE.with(HEARTBEAT, 2).with(WIPE, 1).with(REMOUNT, 1)));
  }

  private static Exploration explore(String name, ExploreState start, ExploreBounds bounds) {
    Exploration exploration = new Exploration(Long.getLong("explore.max", 60_000_000));
    exploration.explore(start.within(bounds));
    System.out.println(name + ", " + bounds + ": " + exploration.summary());
    return exploration;
  }

  @ParameterizedTest
  @MethodSource("scenes")
  void staysSafeInEveryStateThatCanBeReached(Scene scene) {
    exploreAll(scene);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("mediumScenes")
  void staysSafeInEveryStateOfMediumScenes(Scene scene) {
    exploreAll(scene);
  }

  @Tag("long")
  @Tag("release")
  @ParameterizedTest
  @MethodSource({"largerScenes", "offerScenes", "largestScenes"})
  @Execution(ExecutionMode.CONCURRENT)
  void staysSafeInEveryStateOfLargerScenes(Scene scene) {
    exploreAll(scene);
  }

  private static void exploreAll(Scene scene) {
    Exploration exploration = explore(scene.name(), scene.start().get(), scene.bounds());

    assertThat(exploration.states()).as("states").isGreaterThan(1_000);
    assertThat(exploration.highestCommit()).as("something is committed").isGreaterThan(1);
    boolean losesDisks = scene.bounds().allows(WIPE);
    assertThat(exploration.admitted() > 0).as("a new disk counts").isEqualTo(losesDisks);
    if (scene.bounds().allows(ADD) || scene.bounds().allows(REMOVE)) {
      assertThat(exploration.voterCounts()).as("the voters change").hasSizeGreaterThan(1);
    }
  }

  @TestFactory
  Stream<DynamicTest> staysSafeWithinWiderBounds() {
    List<Scene> scenes = Boolean.getBoolean("explore.long") ? longScenes() : List.of();
    return scenes.stream()
        .map(scene -> dynamicTest(scene.toString(), () -> staysSafeForLong(scene)));
  }

  private static void staysSafeForLong(Scene scene) {
    Exploration exploration = explore(scene.name(), scene.start().get(), scene.bounds());

    assertThat(exploration.states()).isGreaterThan(100_000);
  }

  /** Two equal searches find the same states, so only the steps decide. */
  @Test
  void findsTheSameStatesEachTime() {
    ExploreBounds bounds = NONE.with(WIPE, 1).with(HEARTBEAT, 1);
    Exploration one = explore("once", ExploreScenes.led(FAST), bounds);
    Exploration other = explore("twice", ExploreScenes.led(FAST), bounds);

    assertThat(other.states()).isEqualTo(one.states());
    assertThat(other.steps()).isEqualTo(one.steps());
  }
}
