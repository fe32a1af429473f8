package raftkv.client.fake;

import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import raftkv.client.ClientConfig;
import raftkv.proto.kv.v1.ReportBackupRequest;

/** A fake cluster of three nodes with a shared store. The test decides which node leads. */
public final class FakeCluster implements AutoCloseable {
  /** The reports about backups that any node has accepted. */
  public final List<ReportBackupRequest> backupReports = new CopyOnWriteArrayList<>();

  /** How the nodes respond to such a report. */
  public volatile Status backupReportStatus = Status.OK;

  private final FakeStore store = new FakeStore();
  private final FakeAuth auth = new FakeAuth();
  private final List<FakeNode> nodes = new CopyOnWriteArrayList<>();
  private final FakeMembership membership = new FakeMembership();
  private volatile Leadership leadership = new Leadership(1, 1);
  private volatile int diverged;
  private volatile int fenced;
  private volatile int level = 1;
  private volatile BackupFlaw backupFlaw = BackupFlaw.NONE;

  /** What is wrong with the backups that the nodes send. */
  public enum BackupFlaw {
    NONE,
    /** The last message is missing. */
    NO_END,
    /** The checksum is that of other bytes. */
    OTHER_BYTES
  }

  /**
   * A leader and its term.
   *
   * @param leaderId 0 if there is no leader
   */
  public record Leadership(int leaderId, long term) {}

  /** Starts three nodes; node 1 leads in term 1. */
  public FakeCluster() {
    BusyMachine.prepareOnce();
    for (int id = 1; id <= 3; id++) {
      startNode();
      membership.found(id, internalNameOf(id));
    }
  }

  /** Starts a node with the next id. It is not a member until the test lists it. */
  public FakeNode startNode() {
    FakeNode node = new FakeNode(this, nodes.size() + 1);
    nodes.add(node);
    return node;
  }

  /** Lists the first three nodes under addresses that clients can reach. */
  public void publishEndpoints() {
    for (int id = 1; id <= 3; id++) {
      membership.found(id, node(id).endpoint());
    }
  }

  /** The configuration that all nodes share. */
  public FakeMembership membership() {
    return membership;
  }

  /** The user and tokens that all nodes share. */
  public FakeAuth auth() {
    return auth;
  }

  /** Returns a node by its id, which starts at 1. */
  public FakeNode node(int id) {
    return nodes.get(id - 1);
  }

  /** The store that all nodes share. */
  public FakeStore store() {
    return store;
  }

  /** The current leader and its term. */
  public Leadership leadership() {
    return leadership;
  }

  /** Makes a node the leader of a term. */
  public void lead(int leaderId, long term) {
    leadership = new Leadership(leaderId, term);
  }

  int level() {
    return level;
  }

  void raiseLevel() {
    level = 2;
  }

  /** Makes the state hash of a node differ from the others. */
  public void diverge(int id) {
    diverged = id;
  }

  /** Makes all nodes send such backups. */
  public void sendBackups(BackupFlaw flaw) {
    backupFlaw = flaw;
  }

  BackupFlaw backupFlaw() {
    return backupFlaw;
  }

  /**
   * Makes a node act as if it had found its state to be wrong. It then returns only the hash that
   * showed this.
   */
  public void fence(int id) {
    fenced = id;
  }

  boolean isFenced(int id) {
    return fenced == id;
  }

  String hash(int id, long index) {
    return String.format("%032x", index * 31 + (id == diverged ? 1 : 0));
  }

  /**
   * The address of a node inside the cluster: a host name that the client cannot resolve, with the
   * real port.
   */
  String internalNameOf(int id) {
    return "node" + id + ".internal:" + node(id).port();
  }

  /** All endpoints in the order of ids. */
  public List<String> endpoints() {
    return nodes.stream().map(FakeNode::endpoint).toList();
  }

  /** A client configuration with the endpoints of all nodes. */
  public ClientConfig config() {
    return ClientConfig.of(endpoints()).withTimeout(BusyMachine.TIMEOUT);
  }

  @Override
  public void close() {
    nodes.forEach(FakeNode::close);
  }
}
