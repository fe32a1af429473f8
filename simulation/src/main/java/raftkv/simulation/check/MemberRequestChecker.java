package raftkv.simulation.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.raft.NodeId;
import raftkv.simulation.findings.Violations;

/**
 * Checks that the members change only as operators and joining nodes have asked: each committed
 * CONFIG entry has a request that was not refused, and that expected no other configuration (safety
 * rules 13.12 and 13.15). A successful response describes a committed configuration.
 */
public final class MemberRequestChecker {
  private static final String CHECKER = "member requests";

  /** A request that explains at most one change, from the configuration of its time on. */
  public record Ticket(
      int number, MemberRequest.Change change, long expectedIndex, long sinceIndex) {}

  private final Violations violations;
  private final ClusterChecker cluster;
  private final List<Ticket> tickets = new ArrayList<>();
  private int issued;

  /** A checker that knows of no request yet. */
  public MemberRequestChecker(Violations violations, ClusterChecker cluster) {
    this.violations = violations;
    this.cluster = cluster;
  }

  /** Records a request that may take effect. */
  public Ticket requested(MemberRequest.Change change, long expectedIndex) {
    Ticket ticket = new Ticket(issued++, change, expectedIndex, cluster.configuration().index());
    tickets.add(ticket);
    return ticket;
  }

  /** Checks the response to a request. */
  public void answered(Ticket ticket, Outcome<MemberResult> outcome) {
    Refusal refusal = outcome.refusal();
    if (refusal != null) {
      if (refusal.fate() == Refusal.Fate.NOT_APPLIED) {
        tickets.remove(ticket);
      }
    } else if (cluster.configurations().decidedSince(ticket.sinceIndex).stream()
        .noneMatch(each -> satisfies(each, ticket.change))) {
      // A change that another request made may be reported before any node has applied it.
      throw violations.violated(CHECKER, ticket + " succeeded, but was not committed");
    }
  }

  /** Whether the configuration is as the change wants it. */
  public static boolean satisfies(
      ObservedConfiguration configuration, MemberRequest.Change change) {
    NodeId node = subjectOf(change);
    String address = configuration.addresses().getOrDefault(node, "");
    boolean replica = configuration.replicas().contains(node);
    return switch (change) {
      case MemberRequest.Add add -> address.equals(add.address()) && (add.replica() || !replica);
      case MemberRequest.Replace replace -> address.equals(replace.address());
      case MemberRequest.Update update -> address.equals(update.address());
      case MemberRequest.Promote _ -> configuration.isMember(node) && !replica;
      case MemberRequest.Remove _ -> !configuration.isMember(node);
    };
  }

  /** The member that a change concerns. The simulator's operators always name it. */
  public static NodeId subjectOf(MemberRequest.Change change) {
    return switch (change) {
      case MemberRequest.Add add -> Objects.requireNonNull(add.node());
      case MemberRequest.Replace(var node, _) -> node;
      case MemberRequest.Update(var node, _) -> node;
      case MemberRequest.Promote(var node, _) -> node;
      case MemberRequest.Remove(var node) -> node;
    };
  }

  /** Checks that each committed change is explained by a request of its own. */
  public void check() {
    List<Ticket> unused = new ArrayList<>(tickets);
    List<ObservedConfiguration> chain = cluster.chain();
    for (int i = 1; i < chain.size(); i++) {
      ObservedConfiguration before = chain.get(i - 1);
      ObservedConfiguration after = chain.get(i);
      if (after.listedAt() == after.index()) {
        unused.remove(explain(unused, before, after));
      }
    }
  }

  private Ticket explain(
      List<Ticket> unused, ObservedConfiguration before, ObservedConfiguration after) {
    for (Ticket ticket : unused) {
      boolean expected =
          ticket.expectedIndex == MemberRequest.UNCONDITIONAL
              || ticket.expectedIndex == before.listedAt();
      if (expected
          && ticket.sinceIndex <= before.index()
          && !satisfies(before, ticket.change)
          && satisfies(after, ticket.change)) {
        return ticket;
      }
    }
    throw violations.violated(
        CHECKER,
        "no request explains "
            + after
            + " with "
            + after.addresses()
            + " after "
            + before
            + " with "
            + before.addresses());
  }
}
