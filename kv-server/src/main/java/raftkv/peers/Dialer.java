package raftkv.peers;

import io.grpc.ManagedChannel;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.proto.raft.v1.Hello;
import raftkv.raft.Check;
import raftkv.raft.NodeId;

/**
 * Opens the channels to one peer. Successive attempts go through its addresses; while TLS is
 * optional, each is tried with and without it, because the peer may use either. Owned by the loop.
 */
final class Dialer {
  private final NodeId peer;
  private final LinkContext context;
  private int attempts;
  private @Nullable NodeAddress address;
  private boolean secured;

  /** This node's addresses in the last Hello. */
  private List<NodeAddress> offered = List.of();

  Dialer(NodeId peer, LinkContext context) {
    this.peer = peer;
    this.context = context;
  }

  /** Selects the route of the next attempt. Returns false if no address is known. */
  boolean advance() {
    List<NodeAddress> candidates = context.addresses().candidates(peer);
    if (candidates.isEmpty()) {
      return false;
    }
    List<Boolean> modes = context.netty().tlsModes();
    int route = attempts % (candidates.size() * modes.size());
    attempts = route + 1;
    address = candidates.get(route / modes.size());
    secured = modes.get(route % modes.size());
    return true;
  }

  /** Makes the next attempt use the preferred address. */
  void rewind() {
    attempts = 0;
  }

  /** The address of the selected route. */
  NodeAddress address() {
    return Check.present(address, "a route is selected");
  }

  /** The first message on the selected route. */
  Hello hello(long linkNumber) {
    offered = context.addresses().ownHints(address());
    return context.handshake().hello(peer, linkNumber).toBuilder()
        .addAllAddresses(offered.stream().map(NodeAddress::toString).toList())
        .setDialledAddress(address().toString())
        .build();
  }

  /** Whether this node has learned of an address of its own since the last Hello. */
  boolean hasMoreToOffer() {
    return !offered.containsAll(context.addresses().ownHints(address()));
  }

  /** A new channel on the selected route. */
  ManagedChannel channel() {
    return CallGate.open(context, peer, address(), secured);
  }
}
