package raftkv.simulation;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import raftkv.node.contract.MemberRequest;
import raftkv.ports.FormatLevel;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.MemberRequestChecker;
import raftkv.simulation.check.ObservedConfiguration;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.net.Launch;
import raftkv.simulation.net.SimNetwork;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/** The procedures by which operators change the members, each with random variations. */
final class Runbooks {
  private final SimWorld world;
  private final MemberClient client;
  private final MemberRequestChecker checker;
  private final RandomGenerator random;
  private int addresses;

  Runbooks(SimWorld world, MemberRequestChecker checker, RandomGenerator random) {
    this.world = world;
    this.client = new MemberClient(world, checker, random);
    this.checker = checker;
    this.random = random;
  }

  /**
   * Adds a node that is not a member. A new id may join by itself; a removed one needs an operator,
   * and may come back with its old volume (safety rules 13.10 and 13.15).
   */
  Procedure add(SimNode node, boolean replica) {
    boolean isNew = world.checker().chain().stream().noneMatch(each -> each.isMember(node.id()));
    String address = oneIn(2) ? node.launch().address() : newAddress();
    Launch launch = Launch.joiner(address, false, replica);
    boolean probes = !oneIn(3);
    MemberRequest.Add add = new MemberRequest.Add(node.id(), address, replica, probes);
    Procedure procedure = new Procedure("add", node).then(() -> prepare(node));
    if (isNew) {
      checker.requested(add, MemberRequest.UNCONDITIONAL);
    } else {
      world.eventCounts().count(EventCounts.Kind.ID_REUSED);
    }
    if (!probes) {
      procedure.until(client.insisting(add)).until(pause(1_500));
    }
    procedure.then(() -> world.switchOn(node, launch));
    return procedure.until(isNew && !oneIn(4) ? () -> hasJoined(node) : client.insisting(add));
  }

  /** If all voters have moved away from a joiner's {@code --join}, the operator corrects it. */
  private boolean hasJoined(SimNode node) {
    if (current().isMember(node.id())) {
      return true;
    }
    boolean isOutdated =
        world.voters().stream()
            .noneMatch(voter -> node.launch().join().contains(voter.launch().address()));
    if (isOutdated && node.isUp() && !world.hasFaults()) {
      world.end(node, SimNode.End.KILLED);
      world.start(node);
    }
    return false;
  }

  private void prepare(SimNode node) {
    world.switchOff(node);
    if (node.starts() > 0 && (world.budget().isInDoubt(node) || oneIn(2))) {
      erase(node);
    }
  }

  private void erase(SimNode formerMember) {
    world.loseVolume(formerMember);
    world.budget().trust(formerMember);
  }

  /** Adds a learner at a mistyped address without a probe, as etcd's API does, and removes it. */
  Procedure addAtWrongAddress(SimNode node) {
    return new Procedure("add and remove", node)
        .then(() -> world.switchOff(node))
        .until(client.insisting(new MemberRequest.Add(node.id(), newAddress(), false, false)))
        .until(pause(3_000))
        .until(client.insisting(new MemberRequest.Remove(node.id())));
  }

  Procedure promote(SimNode replica) {
    return new Procedure("promote", replica)
        .until(client.insisting(new MemberRequest.Promote(replica.id(), oneIn(2))));
  }

  /** Removes a member, which may have died for good. */
  Procedure remove(SimNode node) {
    if (mayTakeAway(node) && oneIn(4)) {
      world.budget().markAbsent(node);
      world.switchOff(node);
    }
    return removal(node, client.insisting(new MemberRequest.Remove(node.id())));
  }

  /** Removes a member only if nobody else changes the members first (safety rule 13.12). */
  Procedure removeUnlessChanged(SimNode node) {
    return removal(node, client.whileUnchanged(new MemberRequest.Remove(node.id())));
  }

  private Procedure removal(SimNode node, BooleanSupplier request) {
    world.budget().markLeaving(node);
    boolean leads = world.checker().leader() == node.id().value();
    return new Procedure("remove", node)
        .until(request)
        .then(() -> {
          if (!current().isMember(node.id())) {
            world.eventCounts().count(EventCounts.Kind.LEADER_REMOVED, leads ? 1 : 0);
            retire(node);
          }
        });
  }

  /** A removed node is switched off, restarted on an empty volume, or left running. */
  private void retire(SimNode node) {
    if (oneIn(3)) {
      world.switchOff(node);
    } else if (oneIn(3)) {
      // Blank founders that kept --peers could form a second cluster (safety rule 13.6).
      node.launchWith(Launch.joiner(node.launch().address(), oneIn(2), false));
      erase(node);
    }
  }

  /** Whether a member may be dead until an operator has dealt with it (safety rule 13.14). */
  boolean mayTakeAway(SimNode node) {
    return world.budget().mayDoubt(node)
        && world.checker().committed().reference().level() == FormatLevel.NEWEST.number();
  }

  /** Gives a member's id to a machine at a new address, with or without the old disk. */
  Procedure replace(SimNode node) {
    world.budget().markAbsent(node);
    Launch old = Launch.joiner(node.launch().address(), false, false);
    boolean blank = !oneIn(3);
    boolean byOption = blank && oneIn(2);
    Launch successor =
        Launch.joiner(newAddress(), byOption, current().replicas().contains(node.id()));
    MemberRequest.Change change =
        !byOption && oneIn(3)
            ? new MemberRequest.Update(node.id(), successor.address())
            : new MemberRequest.Replace(node.id(), successor.address());
    world.switchOff(node);
    if (blank) {
      world.loseVolume(node);
    }
    if (byOption) {
      checker.requested(change, MemberRequest.UNCONDITIONAL);
    }
    BooleanSupplier request = client.insisting(change);
    int firstStart = node.starts() + 1;
    // A successor that restarts with part of the log no longer asks by itself.
    BooleanSupplier recorded =
        () ->
            (byOption && node.starts() <= firstStart)
                ? MemberRequestChecker.satisfies(current(), change)
                : request.getAsBoolean();
    Procedure procedure =
        new Procedure("replace", node)
            .until(pause(1_500))
            .then(() -> world.switchOn(node, successor))
            .until(recorded);
    return blank && oneIn(2) ? withReturnOf(old, successor, procedure) : procedure;
  }

  /** The replaced machine returns for a while, when its successor is down (safety rule 13.15). */
  private Procedure withReturnOf(Launch old, Launch successor, Procedure replacement) {
    SimNode node = replacement.subject();
    return replacement
        .until(pause(2_000))
        .then(() -> {
          if (node.disk().hasOldVolume() && world.hasFaults()) {
            world.eventCounts().count(EventCounts.Kind.REPLACED_NODE_RETURNED);
            world.switchOff(node);
            world.remount(node);
            world.switchOn(node, old);
          }
        })
        .until(pause(5_000))
        .then(() -> world.switchOff(node))
        .then(() -> world.switchOn(node, successor));
  }

  /** Sends a request that has to be refused, about a member or a node that is none. */
  void makeMistake(SimNode node, SimNode otherMember) {
    List<String> wrong =
        List.of(
            newAddress(), SimNetwork.strangerAddress(node.id()), otherMember.launch().address());
    String address = wrong.get((int) Xoshiro256.between(random, 0, wrong.size() - 1L));
    client.sendMistake(
        oneIn(3)
            ? new MemberRequest.Replace(node.id(), address)
            : new MemberRequest.Add(node.id(), address, false, true));
  }

  /** A step that takes a random time, or none once the faults have ended. */
  private BooleanSupplier pause(long maxMillis) {
    long nanos = Xoshiro256.between(random, 0, maxMillis) * Timeline.MILLI;
    long[] untilNanos = {0};
    return () -> {
      long now = world.timeline().nowNanos();
      untilNanos[0] = untilNanos[0] == 0 ? now + nanos : untilNanos[0];
      return now >= untilNanos[0] || !world.hasFaults();
    };
  }

  private String newAddress() {
    return "host" + ++addresses + ":9001";
  }

  private ObservedConfiguration current() {
    return world.checker().configuration();
  }

  private boolean oneIn(int times) {
    return Xoshiro256.between(random, 1, times) == 1;
  }
}
