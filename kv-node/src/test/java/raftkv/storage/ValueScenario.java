package raftkv.storage;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;
import raftkv.ports.StateHash;
import raftkv.raft.LogEntry;
import raftkv.state.model.Compact;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/**
 * Takes values through every stage: written at level 2, migrated, left in WAL segments, adopted,
 * relocated, reclaimed, and replaced by a peer's snapshot that shares some of them.
 */
final class ValueScenario implements CrashSubject<ValueScenario.Found> {
  record Found(long index, StateHash hash) {}

  private final ValueNode peer = new ValueNode(new MemoryDisk());
  private final Map<Long, StateHash> hashes = new HashMap<>(Map.of(0L, StateHash.EMPTY));
  private long promised;

  @Override
  public void live(Disk disk) {
    ValueNode node = new ValueNode(disk);
    commit(node, ValueNode.settings());
    commit(node, peer.next(ValueNode.raise(2)));
    puts(node, 0, 3);
    node.checkpoint();
    commit(node, peer.next(ValueNode.raise(3)));
    node.checkpoint();
    for (int round = 0; round < 3; round++) {
      puts(node, 10 + round, 1);
      puts(node, 1, 8);
      commit(node, peer.next(new Compact(null, peer.machine.appliedIndex())));
      node.checkpoint();
    }
    node.checkpoint();

    peer.put(1, 600);
    peer.put(20, 600);
    peer.checkpoint();
    hashes.put(peer.machine.appliedIndex(), peer.machine.hash());
    node.install(peer.node.snapshots.newest(), peer.stream());
    promised = peer.machine.appliedIndex();
    puts(node, 0, 2);
    node.checkpoint();
  }

  private void puts(ValueNode node, int firstKey, int count) {
    for (int i = 0; i < count; i++) {
      KvValue value = ValueNode.value(peer.machine.appliedIndex(), 1_400);
      commit(node, peer.next(new Put(null, ValueNode.key(firstKey + i % 3), value)));
    }
  }

  private void commit(ValueNode node, LogEntry entry) {
    peer.commit(entry);
    hashes.put(entry.index(), peer.machine.hash());
    node.node.promises = ticket -> promised = Math.max(promised, entry.index());
    node.commit(entry);
  }

  @Override
  public boolean maybeWorkBefore(String call) {
    return false;
  }

  @Override
  public Started<Found> start(Disk disk) {
    ValueNode node = new ValueNode(disk);
    return new Started<>() {
      @Override
      public Found found() {
        return new Found(node.machine.appliedIndex(), node.readAll());
      }

      @Override
      public Found appendMore() {
        if (node.machine.appliedIndex() > 0) {
          node.put(30, 700);
          node.checkpoint();
        }
        return found();
      }
    };
  }

  @Override
  public @Nullable String objection(Found found) {
    if (found.index < promised) {
      return "index " + promised + " was acknowledged";
    }
    return found.hash.equals(hashes.get(found.index)) ? null : "the state differs";
  }

  @Override
  public boolean isSame(Found first, Found second) {
    return first.equals(second);
  }
}
