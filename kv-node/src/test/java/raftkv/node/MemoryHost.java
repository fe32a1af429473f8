package raftkv.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.addressbook.AddressBook;
import raftkv.addressbook.KnownMembers;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Probe;
import raftkv.ports.Transport;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/** The part of a {@link MemoryNetwork} endpoint that deals with addresses and membership. */
abstract class MemoryHost implements Transport {
  static final long PROBE_TIMEOUT_NANOS = 1_000 * VirtualTime.MILLI;

  /** What a process is started with. */
  record Options(
      NodeId self, String address, List<NodeId> founders, int newestLevel, long heapBytes) {}

  final NodeId self;
  final Options options;
  boolean dead;

  private final MemoryNetwork network;
  private final VirtualTime time;

  private final KnownMembers<String> members;
  private final AddressBook<String> addresses;

  /** One for each request to another host; fails it if that host is the one that has died. */
  private final List<Consumer<MemoryHost>> whenGone = new ArrayList<>();

  private @Nullable Receiver receiver;
  private @Nullable ClusterId clusterId;
  private Incarnation incarnation = Incarnation.NONE;

  MemoryHost(MemoryNetwork network, VirtualTime time, Options options) {
    this.network = network;
    this.time = time;
    this.options = options;
    this.self = options.self();
    this.members = new KnownMembers<>(options.founders(), text -> text);
    Map<NodeId, String> peers = new TreeMap<>();
    options.founders().forEach(founder -> peers.put(founder, addressOf(founder)));
    peers.put(self, options.address());
    this.addresses =
        new AddressBook<>(
            members, new AddressBook.Settings<>(self, peers, options.address()), any -> false);
  }

  /** The address of a node that a test has not placed elsewhere. */
  static String addressOf(NodeId node) {
    return "kv" + node + ":9001";
  }

  Receiver receiver() {
    return Objects.requireNonNull(receiver, "not started");
  }

  @Override
  public void start(Receiver nodeReceiver) {
    receiver = nodeReceiver;
  }

  /** The first address in the book at which that node answers, or null. */
  private @Nullable String dial(NodeId node) {
    for (String address : addresses.candidates(node)) {
      MemoryHost host = network.at(address);
      if (host != null && host.self.equals(node) && !isForeign(host)) {
        return address;
      }
    }
    return null;
  }

  @Nullable MemoryHost linkTo(NodeId node) {
    String address = dial(node);
    return address == null ? null : network.at(address);
  }

  private boolean isForeign(MemoryHost other) {
    return clusterId != null && other.clusterId != null && !clusterId.equals(other.clusterId);
  }

  /** Whether this host keeps a link to that one open. */
  boolean dials(MemoryHost other) {
    return members.isMember(other.self) && other.options.address().equals(dial(other.self));
  }

  /** Exchanges Hellos with a host that has dialed this one. */
  void onDialed(MemoryHost caller) {
    addresses.heard(
        caller.self, List.of(caller.options.address()), caller.members.configurationIndex(), null);
    if (!network.exchangesHellos) {
      return;
    }
    boolean mayForm = clusterId == null && options.founders().contains(self);
    if (mayForm && caller.clusterId != null && !options.founders().contains(caller.self)) {
      receiver().formedClusterSeen(caller.self, caller.clusterId);
    }
    long removal = members.removedAt(caller.self);
    if (removal > 0) {
      caller.receiver().removedAt(self, removal);
    }
  }

  void onGone(MemoryHost other) {
    List.copyOf(whenGone).forEach(request -> request.accept(other));
  }

  @Override
  public void clusterIdKnown(ClusterId known) {
    clusterId = known;
  }

  @Override
  public void incarnationKnown(Incarnation known) {
    incarnation = known;
  }

  @Override
  public void membershipChanged(Membership membership) {
    addresses.membershipChanged(membership);
  }

  @Override
  public void membershipCommitted(Membership membership) {
    members.committed(membership);
  }

  @Override
  public SortedMap<NodeId, String> startupAddresses() {
    return addresses.startupAddresses();
  }

  @Override
  public @Nullable String reachedAt(NodeId peer) {
    return peer.equals(self) ? null : dial(peer);
  }

  @Override
  public void probe(String address, Consumer<Probe> answer) {
    MemoryHost host = network.at(address);
    if (host == null) {
      later(network.latencyNanos, () -> answer.accept(new Probe.Unanswered("refused")));
    } else if (!network.isOpen(self, host.self)) {
      later(PROBE_TIMEOUT_NANOS, () -> answer.accept(new Probe.Unanswered("timed out")));
    } else {
      addresses.probed(host.self, address);
      Probe found =
          new Probe.Answered(
              host.self,
              host.clusterId,
              host.incarnation,
              host.options.heapBytes(),
              host.options.newestLevel());
      later(2 * network.latencyNanos, () -> answer.accept(found));
    }
  }

  @Override
  public void join(
      String address, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    call(
        network.at(address),
        timeoutNanos,
        answer,
        (to, reply) -> to.joinRequested(self, request, reply));
  }

  @Override
  public void forwardMemberRequest(
      NodeId node, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    call(
        linkTo(node),
        timeoutNanos,
        answer,
        (to, reply) -> to.memberRequested(self, request, reply));
  }

  private void call(
      @Nullable MemoryHost host,
      long timeoutNanos,
      Consumer<Outcome<Bytes>> answer,
      BiConsumer<Receiver, Consumer<Outcome<Bytes>>> request) {
    if (host == null) {
      later(
          network.latencyNanos, () -> answer.accept(Outcome.refused(Refusal.notReady("refused"))));
      return;
    }
    Call call = new Call(host, answer);
    whenGone.add(call);
    later(timeoutNanos, () -> call.accept(host));
    later(
        network.latencyNanos,
        () -> {
          if (!host.dead && network.isOpen(self, host.self)) {
            request.accept(host.receiver(), call::reply);
          }
        });
  }

  private void later(long delayNanos, Runnable task) {
    time.after(
        delayNanos,
        () -> {
          if (!dead) {
            task.run();
          }
        });
  }

  /** A request in flight. Accepting its host fails it. */
  private final class Call implements Consumer<MemoryHost> {
    private final MemoryHost host;
    private final Consumer<Outcome<Bytes>> answer;

    Call(MemoryHost host, Consumer<Outcome<Bytes>> answer) {
      this.host = host;
      this.answer = answer;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the identity is meant
    public void accept(MemoryHost gone) {
      if (gone == host) {
        end(Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, true)));
      }
    }

    void reply(Outcome<Bytes> reply) {
      Refusal refusal = reply.refusal();
      if (network.isOpen(host.self, self)) {
        later(
            network.latencyNanos,
            () ->
                end(
                    refusal == null
                        ? reply
                        : Outcome.refused(Refusal.notReady(refusal.sentence()))));
      }
    }

    private void end(Outcome<Bytes> outcome) {
      if (whenGone.remove(this)) {
        answer.accept(outcome);
      }
    }
  }
}
