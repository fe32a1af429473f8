package raftkv.node;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.FormatLevel;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Check;
import raftkv.raft.NodeId;

/**
 * The links between nodes. A test can cut them in one or both directions, with or without notice to
 * the nodes.
 */
public final class MemoryNetwork {
  private static final List<NodeId> FOUNDERS = List.of(new NodeId(1), new NodeId(2), new NodeId(3));

  private record Way(int from, int to) {}

  private final VirtualTime time;

  /** The running processes, by address. */
  private final Map<String, Endpoint> up = new TreeMap<>();

  /** Whether nodes learn anything from the Hellos of others. */
  boolean exchangesHellos = true;

  /** Further names of addresses. */
  final Map<String, String> aliases = new TreeMap<>();

  private final Set<Way> cut = new HashSet<>();

  long latencyNanos = 300_000;

  /** The number of snapshots that their sender has abandoned. */
  int abandoned;

  /** The total size of the snapshot pieces that were sent. */
  long snapshotBytes;

  /** A node whose snapshots stop during the transfer without notice. */
  @Nullable public NodeId stalled;

  /** Whether offers of snapshots are lost. */
  public boolean losesOffers;

  /** Whether the receiver learns that a transfer was abandoned. */
  public boolean tellsReceivers = true;

  /** The size of a snapshot's pieces, small enough that even a small snapshot has several. */
  int pieceBytes = 64;

  /** If set, forwarded writes do not arrive, and this is their reply. */
  @Nullable Refusal failsForwards;

  /** Selects the messages that are lost. */
  BiPredicate<NodeId, PeerMessage> loses = (from, message) -> false;

  /** Called for each core and digest message that is sent. */
  Consumer<PeerMessage> tap = message -> {};

  /** Gives the message that arrives in place of one that was sent. */
  UnaryOperator<PeerMessage> alters = UnaryOperator.identity();

  public MemoryNetwork(VirtualTime time) {
    this.time = time;
  }

  public Transport connect(NodeId node) {
    int newestLevel = FormatLevel.NEWEST.number();
    return connect(
        new MemoryHost.Options(
            node, MemoryHost.addressOf(node), FOUNDERS, newestLevel, Long.MAX_VALUE));
  }

  Transport connect(MemoryHost.Options options) {
    return new Endpoint(options);
  }

  @Nullable MemoryHost at(String address) {
    return up.get(aliases.getOrDefault(address, address));
  }

  private @Nullable Endpoint usual(NodeId node) {
    return up.get(MemoryHost.addressOf(node));
  }

  /** The endpoint of a running node. */
  public Transport connected(NodeId node) {
    return Objects.requireNonNull(usual(node), "that node is up");
  }

  /** Drops everything between two nodes without notice. */
  void cut(int one, int other) {
    cut.add(new Way(one, other));
    cut.add(new Way(other, one));
  }

  void cutOneWay(int from, int to) {
    cut.add(new Way(from, to));
  }

  /** Breaks a node's forwarding streams: its writes in flight still arrive, but no reply does. */
  void breakForwards(NodeId node) {
    List.copyOf(Objects.requireNonNull(usual(node)).forwards).forEach(Forward::lost);
  }

  void heal() {
    cut.clear();
  }

  /**
   * Breaks all links of a node whose process has died. Nodes that wait for its answer are notified.
   */
  void gone(NodeId node) {
    gone(MemoryHost.addressOf(node));
  }

  void gone(String address) {
    Endpoint endpoint = up.remove(address);
    if (endpoint == null) {
      return;
    }
    NodeId node = endpoint.self;
    endpoint.dead = true;
    List.copyOf(endpoint.snapshots.values()).forEach(transfer -> transfer.end(false));
    for (Endpoint other : up.values()) {
      time.after(latencyNanos, () -> other.receiver().linkLost(node));
      other.abandonSnapshot(node);
      other.onGone(endpoint);
      other.forwards.stream().filter(f -> f.to.equals(node)).toList().forEach(Forward::lost);
    }
  }

  boolean passes(NodeId from, NodeId to) {
    return isOpen(from, to) && fit(usual(from), usual(to));
  }

  boolean isOpen(NodeId from, NodeId to) {
    return !cut.contains(new Way(from.value(), to.value()));
  }

  /** The transport of a running node. */
  Transport of(NodeId node) {
    Endpoint endpoint = usual(node);
    if (endpoint == null) {
      throw new IllegalStateException("node " + node + " is down");
    }
    return endpoint;
  }

  /** Whether each program knows the level of the other node's data, as the handshake checks it. */
  private static boolean fit(@Nullable Endpoint one, @Nullable Endpoint other) {
    return one == null
        || other == null
        || (one.level <= other.options.newestLevel() && other.level <= one.options.newestLevel());
  }

  private final class Endpoint extends MemoryHost {
    private int level = 1;
    private final List<Forward> forwards = new ArrayList<>();
    private final Map<NodeId, MemoryTransfer> snapshots = new TreeMap<>();

    Endpoint(Options options) {
      super(MemoryNetwork.this, time, options);
    }

    private @Nullable Endpoint reach(NodeId node) {
      return (Endpoint) linkTo(node);
    }

    @Override
    public void start(Receiver nodeReceiver) {
      super.start(nodeReceiver);
      up.put(options.address(), this);
      for (Endpoint other : up.values()) {
        dial(this, other);
        dial(other, this);
      }
    }

    private void dial(Endpoint from, Endpoint to) {
      if (!from.self.equals(to.self) && from.dials(to) && passes(from.self, to.self)) {
        to.onDialed(from);
      }
    }

    @Override
    public void send(NodeId to, PeerMessage message) {
      tap.accept(message);
      if (!passes(self, to) || loses.test(self, message)) {
        return;
      }
      Endpoint target = reach(to);
      time.after(
          latencyNanos,
          () -> {
            if (target != null && !target.dead && !dead) {
              target.onDialed(this);
              target.receiver().received(self, alters.apply(message), 100);
            }
          });
    }

    @Override
    public void requireLevel(int required) {
      level = required;
    }

    @Override
    public void forward(NodeId to, ForwardRequest request, Consumer<Outcome<Written>> answer) {
      Endpoint target = reach(to);
      Forward forward = new Forward(this, to, answer);
      if (target == null) {
        time.after(
            latencyNanos, () -> forward.answer(Outcome.refused(Refusal.notReady("refused"))));
        return;
      }
      Refusal failure = failsForwards;
      if (failure != null) {
        time.after(latencyNanos, () -> forward.answer(Outcome.refused(failure)));
        return;
      }
      long underWay = forwards.stream().filter(each -> each.to.equals(to)).count();
      Check.that(
          underWay <= MAX_FORWARDS, "forwarded writes in flight are within the leader's limit");
      time.after(request.remainingNanos(), forward::lost);
      time.after(
          latencyNanos,
          () -> {
            if (passes(self, to) && !target.dead) {
              target.receiver().forwarded(self, request, reply -> back(target, forward, reply));
            }
          });
    }

    private void back(Endpoint target, Forward forward, Outcome<Written> reply) {
      time.after(
          latencyNanos,
          () -> {
            if (passes(target.self, self) && !target.dead) {
              forward.answer(reply);
            }
          });
    }

    /** A node that is cut off or dead does not answer. */
    @Override
    public void fetchLog(NodeId to, LogQuestion question, Consumer<LogPage> answer) {
      boolean[] answered = new boolean[1];
      Consumer<LogPage> once =
          page -> {
            if (!answered[0] && !dead) {
              answered[0] = true;
              answer.accept(page);
            }
          };
      Endpoint target = reach(to);
      if (target != null && passes(self, to)) {
        time.after(
            latencyNanos,
            () -> {
              if (!target.dead) {
                target.receiver().logAsked(self, question, page -> pageBack(target, once, page));
              }
            });
      }
      long patience = target == null ? latencyNanos : 5_000 * VirtualTime.MILLI;
      time.after(patience, () -> once.accept(new LogPage.Unanswered("no link")));
    }

    private void pageBack(Endpoint target, Consumer<LogPage> once, LogPage page) {
      if (passes(target.self, self)) {
        time.after(latencyNanos, () -> once.accept(page));
      }
    }

    @Override
    public void sendSnapshot(
        NodeId to, long term, SnapshotFile file, SnapshotSource source, Consumer<Delivery> done) {
      Endpoint target = reach(to);
      if (target == null || !passes(self, to) || snapshots.containsKey(to)) {
        time.after(latencyNanos, () -> done.accept(Delivery.FAILED));
        return;
      }
      MemoryTransfer transfer =
          new MemoryTransfer(
              time,
              MemoryNetwork.this,
              new MemoryTransfer.Route(self, to, term),
              source,
              delivery -> {
                snapshots.remove(to);
                if (!dead) {
                  done.accept(delivery);
                }
              });
      snapshots.put(to, transfer);
      transfer.offer(file, target.receiver());
    }

    @Override
    public void abandonSnapshot(NodeId to) {
      MemoryTransfer transfer = snapshots.get(to);
      if (transfer != null) {
        abandoned++;
        transfer.end(false);
      }
    }

    @Override
    public String linkState(NodeId peer) {
      return reach(peer) != null && passes(self, peer) ? "connected" : "refused";
    }

    @Override
    public long pongAgeNanos(NodeId peer) {
      return reach(peer) != null && passes(self, peer) && passes(peer, self) ? 0 : Long.MAX_VALUE;
    }
  }

  /** A forwarded write that is not answered yet. */
  private static final class Forward {
    private final Endpoint sender;
    private final NodeId to;
    private final Consumer<Outcome<Written>> answer;
    private boolean done;

    Forward(Endpoint sender, NodeId to, Consumer<Outcome<Written>> answer) {
      this.sender = sender;
      this.to = to;
      this.answer = answer;
      sender.forwards.add(this);
    }

    void lost() {
      answer(Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, true)));
    }

    void answer(Outcome<Written> reply) {
      if (!done && !sender.dead) {
        done = true;
        sender.forwards.remove(this);
        answer.accept(reply);
      }
    }
  }
}
