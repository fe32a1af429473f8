package raftkv.node;

import static raftkv.node.ValueCluster.key;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import raftkv.admin.restore.MemorySalvage;
import raftkv.raft.Bytes;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.storage.MemoryDisk;

/**
 * The base of tests that damage a single node, salvage its directory, and start from the result.
 */
abstract class SalvagedNode extends MemberCluster {
  static final int LARGE = 4096;
  private static final long SEED = Long.getLong("random.seed", 1);

  final Random random = new Random(SEED);
  final Map<String, Bytes> written = new TreeMap<>();
  final List<String> notes = new ArrayList<>();
  KvNode node;

  @BeforeEach
  void startOneNode() {
    tuning = config -> config.withLog(config.log().withRetainedBytes(0));
    form(1);
    node = node(1);
    until(node::isAtNewestLevel);
  }

  /** Starts the node from a salvage of its disk, and returns its keys. */
  Map<String, Bytes> salvage(boolean withoutUsers) throws IOException {
    node.kill();
    notes.clear();
    MemoryDisk target = new MemoryDisk();
    MemorySalvage.run(node.disk, target, node.id, node.wal, withoutUsers, notes::add);
    node.disk = target;
    node.start();
    eventually(() -> leads(node));
    Map<String, Bytes> restored = new TreeMap<>();
    node.machine
        .now()
        .scan(entry -> {
          byte[] value = entry.handle() == null ? entry.valueArray() : node.read(entry.handle());
          return restored.put(entry.keyText(), Bytes.wrap(value)) == null;
        });
    return restored;
  }

  List<String> findings() {
    return notes.stream()
        .filter(line -> line.matches("(lost key|uncertain key|warning: left out).*"))
        .toList();
  }

  boolean isInLostRange(String key) {
    Pattern range = Pattern.compile("lost keys: .*?\\d+(, after (\\w+))?(, before (\\w+))?");
    return notes.stream()
        .map(range::matcher)
        .filter(Matcher::matches)
        .filter(line -> line.group(2) == null || key.compareTo(line.group(2)) > 0)
        .anyMatch(line -> line.group(4) == null || key.compareTo(line.group(4)) < 0);
  }

  Bytes store(String key, int length) {
    KvValue value = KvValue.bytes(bytes(length));
    write(node, new Put(null, key(key), value));
    written.put(key, value.bytes());
    return value.bytes();
  }

  /** Writes the second key on the condition that the first has its present value. */
  void swap(String compared, String key) {
    KvValue value = KvValue.bytes(bytes(30));
    Compare same =
        Compare.value(KeyRange.only(key(compared)), Compare.Relation.EQUAL, written.get(compared));
    TxnStep put = TxnStep.Store.of(key(key), value);
    write(node, new Txn(null, new TxnBranches(List.of(same), List.of(put), List.of())));
    written.put(key, value.bytes());
  }

  byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  /** Waits for the marker that tells damage from a torn write. */
  void stop() {
    pass(200);
    node.kill();
  }
}
