package raftkv.simulation;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.Requests;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.MemberRequestChecker;
import raftkv.simulation.check.ObservedConfiguration;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.TraceEvent;

/** Sends the operators' requests to random nodes, and has their outcomes checked. */
final class MemberClient {
  private static final long TIMEOUT_NANOS = 2 * Timeline.SECOND;

  private final SimWorld world;
  private final MemberRequestChecker checker;
  private final RandomGenerator random;

  MemberClient(SimWorld world, MemberRequestChecker checker, RandomGenerator random) {
    this.world = world;
    this.checker = checker;
    this.random = random;
  }

  /** A step that repeats a request until the change is committed. */
  BooleanSupplier insisting(MemberRequest.Change change) {
    boolean conditional = Xoshiro256.between(random, 0, 2) > 0;
    Attempts attempts = new Attempts(change);
    return () -> {
      if (isCommitted(change)) {
        return true;
      }
      attempts.repeat(conditional ? current().listedAt() : MemberRequest.UNCONDITIONAL);
      return false;
    };
  }

  /** A step that repeats a request until the configuration is no longer the current one. */
  BooleanSupplier whileUnchanged(MemberRequest.Change change) {
    long expectedIndex = current().listedAt();
    Attempts attempts = new Attempts(change);
    return () -> {
      boolean stale = current().listedAt() != expectedIndex;
      // The last attempt is that of an operator who has not noticed the other's change.
      return attempts.repeat(expectedIndex) && stale;
    };
  }

  /** Sends a request that must not take effect: the checker is not told of it. */
  void sendMistake(MemberRequest.Change change) {
    send(
        change,
        MemberRequest.UNCONDITIONAL,
        outcome -> {
          Refusal refusal = outcome.refusal();
          if (refusal != null) {
            boolean decided = refusal.reason().name().matches("MEMBER_.*|ADDRESS_.*");
            world.eventCounts().count(EventCounts.Kind.MISTAKE_REFUSED, decided ? 1 : 0);
          }
        });
  }

  private boolean isCommitted(MemberRequest.Change change) {
    return MemberRequestChecker.satisfies(current(), change);
  }

  private ObservedConfiguration current() {
    return world.checker().configuration();
  }

  /** The requests for one change, of which one is in flight at a time. */
  private final class Attempts {
    private final MemberRequest.Change change;
    private long nextNanos;

    Attempts(MemberRequest.Change change) {
      this.change = change;
    }

    /** Sends the request unless one is in flight. Returns whether it did. */
    boolean repeat(long expectedIndex) {
      if (world.timeline().nowNanos() < nextNanos) {
        return false;
      }
      nextNanos = world.timeline().nowNanos() + TIMEOUT_NANOS;
      MemberRequestChecker.Ticket ticket = checker.requested(change, expectedIndex);
      long sinceNanos = world.timeline().nowNanos();
      boolean sent =
          send(
              change,
              expectedIndex,
              outcome -> {
                nextNanos = 0;
                if (world.checker().areAllRightSince(sinceNanos)) {
                  checker.answered(ticket, outcome);
                }
              });
      if (!sent) {
        nextNanos = 0;
        checker.answered(ticket, Outcome.refused(Refusal.notReady("connection refused")));
      }
      return sent;
    }
  }

  /** Returns false if the chosen node is down. */
  private boolean send(
      MemberRequest.Change change, long expectedIndex, Consumer<Outcome<MemberResult>> answer) {
    List<SimNode> nodes = world.nodes();
    SimNode via = nodes.get((int) Xoshiro256.between(random, 0, nodes.size() - 1L));
    Requests requests = via.requests();
    if (requests == null) {
      return false;
    }
    int subject = MemberRequestChecker.subjectOf(change).value();
    world.trace().add(eventOf(change), subject, via.id().value(), expectedIndex, 0);
    requests.changeMembers(
        new MemberRequest(change, expectedIndex, requests.nowNanos() + TIMEOUT_NANOS),
        outcome -> {
          record(subject, outcome);
          answer.accept(outcome);
        });
    return true;
  }

  private void record(int subject, Outcome<MemberResult> outcome) {
    Refusal refusal = outcome.refusal();
    if (refusal != null) {
      Refusal.Reason reason = refusal.reason();
      world.trace().add(TraceEvent.CHANGE_ANSWERED, subject, 0, reason.ordinal(), 0);
      world
          .eventCounts()
          .count(
              EventCounts.Kind.STALE_CHANGE_REFUSED,
              reason == Refusal.Reason.MEMBERS_CHANGED ? 1 : 0);
    } else {
      world.trace().add(TraceEvent.CHANGE_ANSWERED, subject, 1, 0, 0);
    }
  }

  private static TraceEvent eventOf(MemberRequest.Change change) {
    if (change instanceof MemberRequest.Add) {
      return TraceEvent.ADD_REQUESTED;
    } else if (change instanceof MemberRequest.Remove) {
      return TraceEvent.REMOVE_REQUESTED;
    }
    return change instanceof MemberRequest.Promote
        ? TraceEvent.PROMOTE_REQUESTED
        : TraceEvent.MOVE_REQUESTED;
  }
}
