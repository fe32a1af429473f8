package raftkv.simulation;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.raft.Bytes;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.client.BackupDownload;
import raftkv.simulation.client.DirectClient;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Requests that a script sends and waits for. The world runs meanwhile. */
final class Load {
  private static final long STEP_NANOS = 2 * Timeline.MILLI;
  private static final long PAUSE_NANOS = 250 * Timeline.MILLI;
  private static final long PATIENCE_NANOS = 15 * Timeline.SECOND;
  private static final int MAX_IN_FLIGHT = 128;

  private final SimWorld world;
  private final RandomGenerator random;
  private final DirectClient client;
  private String lastFailure = "";

  Load(SimWorld world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.client = new DirectClient(world.clientNetwork());
  }

  static Bytes key(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  static Txn txn(TxnStep step) {
    return new Txn(null, new TxnBranches(List.of(), List.of(step), List.of()));
  }

  /** A put of a value that no other put has. */
  Put put(String key, int valueBytes) {
    byte[] value = new byte[valueBytes];
    random.nextBytes(value);
    return new Put(null, key(key), KvValue.bytes(value));
  }

  /** Overwrites one key. Returns false if the cluster stops accepting that. */
  boolean overwrite(String key, int valueBytes, long totalBytes) {
    return write((int) (totalBytes / valueBytes), valueBytes, number -> put(key, valueBytes));
  }

  boolean write(KvCommand command) {
    return write(1, 0, number -> command);
  }

  /**
   * Sends numbered commands, and repeats those that fail. Gives up and returns false once none has
   * succeeded for longer than a node takes to notice free disk space.
   */
  boolean write(int count, int commandBytes, IntFunction<KvCommand> commands) {
    int window = Math.min(MAX_IN_FLIGHT, world.tuning().segmentBytes() / 8 / (commandBytes + 64));
    List<KvCommand> open = new ArrayList<>();
    long progressNanos = world.timeline().baseNanos();
    for (int next = 0; next < count || !open.isEmpty(); ) {
      while (next < count && open.size() < Math.max(1, window)) {
        open.add(commands.apply(next++));
      }
      int sent = open.size();
      open = send(open);
      if (open.size() < sent) {
        progressNanos = world.timeline().baseNanos();
      } else if (world.timeline().baseNanos() - progressNanos > PATIENCE_NANOS) {
        return false;
      } else {
        world.runFor(PAUSE_NANOS);
      }
    }
    return true;
  }

  /** Returns the commands that have failed. */
  private List<KvCommand> send(List<KvCommand> commands) {
    List<SimNode> nodes = world.nodes();
    SimNode node = nodes.get((int) Xoshiro256.between(random, 0, nodes.size() - 1));
    List<KvCommand> failed = new ArrayList<>();
    List<DirectClient.Result> results = new ArrayList<>();
    for (KvCommand command : commands) {
      client.write(
          node,
          command,
          result -> {
            results.add(result);
            if (result.failure() != null) {
              lastFailure = result.failure();
              failed.add(command);
            }
          });
    }
    runUntil(() -> results.size() == commands.size());
    return failed;
  }

  /** Why the last failed write has failed. */
  String lastFailure() {
    return lastFailure;
  }

  /** Sends a write once. */
  DirectClient.Result writeAt(SimNode node, KvCommand command) {
    List<DirectClient.Result> result = new ArrayList<>();
    client.write(node, command, result::add);
    runUntil(() -> !result.isEmpty());
    return result.get(0);
  }

  void readAt(SimNode node, String key) {
    List<DirectClient.Result> result = new ArrayList<>();
    client.read(node, key(key), result::add);
    runUntil(() -> !result.isEmpty());
  }

  /** Tries once to download a backup from a node that serves. */
  BackupDownload backup(SimNode node) {
    BackupDownload download = new BackupDownload(world.timeline(), node, 0);
    RecoveryPhase.await(
        world, 60 * Timeline.SECOND, "a backup of node " + node.id() + " hangs", download::isOver);
    return download;
  }

  /** As {@code kv-cli status} shows it; null if the node does not answer. */
  @Nullable NodeStatus status(SimNode node) {
    Requests requests = node.requests();
    List<NodeStatus> answer = new ArrayList<>();
    if (requests != null) {
      long limit = world.timeline().baseNanos() + Timeline.SECOND;
      requests.status(answer::add);
      runUntil(() -> !answer.isEmpty() || world.timeline().baseNanos() > limit);
    }
    return answer.isEmpty() ? null : answer.get(0);
  }

  private void runUntil(BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      world.runFor(STEP_NANOS);
    }
  }
}
