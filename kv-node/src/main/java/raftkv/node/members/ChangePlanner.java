package raftkv.node.members;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.MemberRequest;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.Probe;
import raftkv.ports.Transport;
import raftkv.raft.ChangeResult;
import raftkv.raft.Check;
import raftkv.raft.MemberChange;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * Takes the next step of a request on a confirmed leader. Every attempt starts from the current
 * membership and keeps only the results of probes, so a slow probe never blocks other requests.
 * Owned by the loop.
 */
final class ChangePlanner {
  private final NodeContext context;
  private final Transport transport;
  private final Vetting vetting;
  private final SoleFounder soleFounder;

  ChangePlanner(NodeContext context, NodePorts ports) {
    this.context = context;
    this.transport = ports.transport();
    this.vetting = new Vetting(context, ports.machine());
    this.soleFounder = new SoleFounder(context, transport);
  }

  Step next(MemberCall call) {
    if (context.raft.view().changeInProgress()) {
      return new Step.Wait(MemberRefusals.inProgress());
    } else if (call.operation instanceof Operation.Join join) {
      return join(call, join);
    } else if (call.operation instanceof Operation.Change request) {
      return change(call, request);
    }
    return new Step.Satisfied(context.self());
  }

  private Step change(MemberCall call, Operation.Change request) {
    OptionalLong expected =
        request.expectedIndex() == MemberRequest.UNCONDITIONAL
            ? OptionalLong.empty()
            : OptionalLong.of(request.expectedIndex());
    MemberRequest.Change change = request.change();
    return switch (change) {
      case MemberRequest.Add add -> {
        NodeId node = add.node() == null ? membership().nextFreeId() : add.node();
        yield node == null
            ? new Step.Refused(MemberRefusals.noFreeId())
            : submit(
                call,
                new MemberChange.Add(node, add.address(), add.replica()),
                expected,
                add.probe());
      }
      case MemberRequest.Remove remove ->
          submit(call, new MemberChange.Remove(remove.node()), expected, false);
      case MemberRequest.Replace replace ->
          submit(call, new MemberChange.Replace(replace.node(), replace.address()), expected, true);
      case MemberRequest.Update update ->
          submit(call, new MemberChange.Update(update.node(), update.address()), expected, false);
      case MemberRequest.Promote promote -> {
        NodeId node = promote.node();
        Step step = submit(call, new MemberChange.Promote(node), expected, false);
        yield step instanceof Step.Satisfied
                && call.awaitsAdmission()
                && !membership().isVoter(node)
            ? new Step.Wait(MemberRefusals.notCaughtUp(node, context.raft.view()))
            : step;
      }
    };
  }

  /** Safety rule 13.15. */
  private Step join(MemberCall call, Operation.Join join) {
    NodeId node = join.node();
    Refusal tooSmall = vetting.heap(node, join.heapBytes());
    if (tooSmall != null) {
      return new Step.Refused(tooSmall);
    }
    String listed = addressOf(node);
    if (listed == null) {
      boolean isNewId = membership().removedAt(node) == 0;
      if (isNewId && join.replace()) {
        // A mistyped id would add a voter beside the dead one.
        return new Step.Refused(MemberRefusals.nothingToReplace(node));
      }
      MemberChange add = new MemberChange.Add(node, join.address(), join.replica(), false);
      return submit(call, add, OptionalLong.empty(), isNewId);
    } else if (listed.equalsIgnoreCase(join.address())) {
      return new Step.Satisfied(node);
    }
    Probe found = call.probes.get(listed);
    if (found == null) {
      return new Step.NeedsProbes(List.of(listed));
    } else if (found instanceof Probe.Answered answered
        && answered.incarnation().equals(join.incarnation())) {
      // Two names of one machine.
      return new Step.Satisfied(node);
    } else if (join.replace()) {
      return submit(
          call, new MemberChange.Replace(node, join.address()), OptionalLong.empty(), true);
    }
    return new Step.Refused(
        vetting.isMember(node, found)
            ? MemberRefusals.idOfRunningMember(node, listed)
            : MemberRefusals.idInUse(node, listed));
  }

  private Step submit(MemberCall call, MemberChange change, OptionalLong expected, boolean probe) {
    long index = membership().configurationIndex();
    Step objection = expected.orElse(index) == index ? objection(call, change, probe) : null;
    return objection != null
        ? objection
        : stepOf(
            change,
            context.raft.changeMembers(change, expected, addressesFor(change), call.arrivalNanos));
  }

  /** The probe comes first, so that the founder is never told to wait for a mistyped address. */
  private @Nullable Step objection(MemberCall call, MemberChange change, boolean probe) {
    Step vetted = probe ? vet(call, change) : null;
    if (vetted != null) {
      return vetted;
    }
    Refusal refusal = soleFounder.objection(change, membership());
    return refusal == null ? null : new Step.Refused(refusal);
  }

  /** Checks a change that would list a new machine. The core alone decides all others. */
  private @Nullable Step vet(MemberCall call, MemberChange change) {
    String listed = addressOf(change.node());
    if (change instanceof MemberChange.Add add && listed == null) {
      return vetting.newMember(add.node(), add.address(), call.probes);
    } else if (change instanceof MemberChange.Replace replace
        && listed != null
        && !listed.equalsIgnoreCase(replace.address())) {
      return vetting.replacement(replace.node(), listed, replace.address(), call.probes);
    }
    return null;
  }

  private Step stepOf(MemberChange change, ChangeResult result) {
    NodeId node = change.node();
    return switch (result) {
      case ChangeResult.Proposed(var position) -> new Step.Proposed(node, position);
      case ChangeResult.AlreadySo _ -> new Step.Satisfied(node);
      case ChangeResult.Stale(var current) -> new Step.Refused(MemberRefusals.stale(current));
      case ChangeResult.Refused refused ->
          new Step.Refused(MemberRefusals.of(refused, node, addressOf(node), context.raft.view()));
      case ChangeResult.TransferFirst(var successor) -> {
        context.raft.transferLeadership(successor);
        yield new Step.Wait(MemberRefusals.transferPending(successor));
      }
      case ChangeResult.NotLeader _, ChangeResult.Wait _ ->
          new Step.Wait(MemberRefusals.inProgress());
    };
  }

  /** A member's address; null for other nodes. */
  private @Nullable String addressOf(NodeId node) {
    Membership membership = membership();
    return membership.roster() == null && membership.isMember(node)
        ? startupAddresses().get(node)
        : membership.address(node);
  }

  /**
   * The addresses for the first CONFIG entry. This node's own is where the members dial it, because
   * its {@code --advertise} may be meant for clients only (safety rule 13.11).
   */
  private Map<NodeId, String> startupAddresses() {
    Map<NodeId, String> addresses = new TreeMap<>(transport.startupAddresses());
    String dialled = transport.reachedAt(context.self());
    if (dialled != null && membership().roster() == null) {
      addresses.put(context.self(), dialled);
    }
    return addresses;
  }

  /** The core lets a leader replace itself only at its own address, of which it may have two. */
  private Map<NodeId, String> addressesFor(MemberChange change) {
    Map<NodeId, String> addresses = startupAddresses();
    if (change instanceof MemberChange.Replace replace
        && replace.address().equalsIgnoreCase(transport.reachedAt(context.self()))) {
      addresses.put(context.self(), replace.address());
    }
    return addresses;
  }

  private Membership membership() {
    return Check.present(context.raft.configuration().latest(), "a leader has a membership");
  }
}
