package raftkv.node.snapshots;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.AdvisoryStore;
import raftkv.ports.LimitBook;
import raftkv.ports.PeerMessage;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/**
 * Keeps the table of dropped deletes beside the snapshots, which do not contain it (ADR 103). It is
 * stored before each checkpoint, and sent before each snapshot. It is also sent on each new link,
 * for a peer that has lost its own. Owned by the loop.
 */
public final class DeleteSharing {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /** In the file, the table follows the cluster id. */
  private static final int CLUSTER_ID_BYTES = 2 * Long.BYTES;

  private final NodeContext context;
  private final NodePorts ports;
  private final AdvisoryStore file;

  /** Each node's latest table, this one's too, for the state that a snapshot will bring. */
  private final Map<NodeId, Bytes> tables = new TreeMap<>();

  /** Blocks; called before the loop runs. */
  DeleteSharing(NodeContext context, NodePorts ports) {
    this.context = context;
    this.ports = ports;
    this.file = ports.deletesFile();
    Bytes stored = ports.machine().limitBook() == null ? null : file.read();
    if (stored != null && stored.length() > CLUSTER_ID_BYTES) {
      Bytes table = stored.from(CLUSTER_ID_BYTES);
      if (stored.equals(withClusterId(table))) {
        tables.put(context.self(), table);
        merge(table);
      }
    }
  }

  /** Writes the file. The write precedes that of any checkpoint which is saved after this call. */
  void store() {
    Bytes table = ownTable();
    if (table != null && !table.equals(tables.put(context.self(), table))) {
      file.write(withClusterId(table));
    }
  }

  public void sendTo(NodeId peer) {
    Bytes table = context.state.mayGiveResults() ? ownTable() : null;
    if (table != null) {
      ports.transport().send(peer, new PeerMessage.DroppedDeletes(table));
    }
  }

  public void onTable(NodeId peer, Bytes table) {
    tables.put(peer, table);
    if (!context.state.loadsState() && merge(table)) {
      store();
    }
  }

  /**
   * A peer's snapshot has replaced the state, and with it the table.
   *
   * @param wasWrong whether the former state had diverged, so that its table cannot be trusted
   */
  void onInstalled(boolean wasWrong) {
    if (wasWrong) {
      tables.remove(context.self());
    }
    // One table may close the gap to another.
    boolean grew = true;
    while (grew) {
      grew = tables.values().stream().anyMatch(this::merge);
    }
    store();
  }

  private @Nullable Bytes ownTable() {
    LimitBook book = context.state.loadsState() ? null : ports.machine().limitBook();
    return book == null ? null : book.droppedDeletes();
  }

  private boolean merge(Bytes table) {
    LimitBook book = ports.machine().limitBook();
    try {
      return book != null && book.mergeDroppedDeletes(table);
    } catch (IllegalArgumentException malformed) {
      LOG.warn(
          "a table of dropped deletes is ignored: {} node={}",
          malformed.getMessage(),
          context.self());
      return false;
    }
  }

  private Bytes withClusterId(Bytes table) {
    ClusterId cluster = Check.present(context.raft.view().clusterId(), "the cluster has formed");
    ByteBuffer all = ByteBuffer.allocate(CLUSTER_ID_BYTES + table.length());
    all.putLong(cluster.high()).putLong(cluster.low());
    return Bytes.wrap(all.put(table.array(), table.offset(), table.length()).array());
  }
}
