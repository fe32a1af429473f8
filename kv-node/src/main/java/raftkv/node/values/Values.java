package raftkv.node.values;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.NodeStatus;
import raftkv.node.integrity.ReplicaCheck;
import raftkv.node.requests.ValueCheck;
import raftkv.node.snapshots.Snapshots;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.PeerMessage;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.values.ValueUnavailable;

/** Loads, evicts, scrubs and repairs a node's large values. Owned by the loop. */
public final class Values implements ValueCheck {
  static final Refusal AWAITING_REPAIR = Refusal.overloaded("values awaiting repair");

  public final ApplyLoader loader;

  private final NodeContext context;
  private final NodePorts ports;
  private final ValueUpkeep upkeep;
  private final ValueServer server;
  private final ValueFetcher fetcher;
  private final ValueRepair repair;
  private final ProposalLoader proposals;
  private final Scrub scrub;

  public Values(
      NodeContext context,
      NodePorts ports,
      Inbox inbox,
      Snapshots snapshots,
      ReplicaCheck replicas) {
    ValueWorker worker = new ValueWorker(context, ports, inbox);
    this.context = context;
    this.ports = ports;
    this.loader = new ApplyLoader(context, ports, worker);
    this.upkeep = new ValueUpkeep(context, ports, snapshots.own);
    this.server = new ValueServer(context, ports, worker);
    this.fetcher = new ValueFetcher(context, ports, worker, loader);
    this.repair = new ValueRepair(context, ports, snapshots, loader, worker, fetcher);
    this.proposals = new ProposalLoader(context, ports.machine(), worker, repair::isLost);
    this.scrub = new Scrub(context, ports, snapshots.loads, worker, replicas::onOwnStateWrong);
    ports.values().onDamage(repair::onDamage);
  }

  public void onRequest(NodeId peer, PeerMessage.ValueRequest request) {
    server.onRequest(peer, request);
  }

  public void onResponse(NodeId peer, PeerMessage.ValueResponse response) {
    fetcher.onResponse(peer, response);
  }

  /** Called at the end of each turn, after watches have read the turn's values. */
  public void check() {
    if (context.state.loadsState()) {
      loader.reset();
      repair.reset();
      scrub.reset();
    }
    upkeep.check();
    if (!context.state.isEnded()) {
      proposals.check();
      context.state.setApplyStalls(loader.stalls() || proposals.stalls());
      repair.check();
      scrub.check();
      server.check();
    }
  }

  /** Whether the last repair found no intact copy of some value. */
  public boolean hasLosses() {
    return repair.hasLosses();
  }

  public NodeStatus.ValueStatus status() {
    return new NodeStatus.ValueStatus(
        ports.values().fileBytes(),
        repair.damagedCount(),
        repair.repairedCount(),
        scrub.verifiedBytes(),
        scrub.passes(),
        ports.values().budget().reservedBytes());
  }

  @Override
  public @Nullable Refusal refusalOf(Bytes command) {
    if (!repair.hasDamage() || ports.machine().findValueRead(command, repair::isDamaged) == null) {
      return null;
    }
    Bytes lostKey = ports.machine().findValueRead(command, repair::isLost);
    return lostKey == null ? AWAITING_REPAIR : lossOf(lostKey);
  }

  @Override
  public @Nullable Load load(Bytes command) {
    return proposals.load(command);
  }

  /** The refusal for a value without an intact copy, whose key may be unknown. */
  static Refusal lossOf(@Nullable Bytes key) {
    ValueUnavailable loss = new ValueUnavailable("no intact copy", true);
    return (key == null ? loss : loss.ofKey(key.toByteArray())).refusal();
  }
}
