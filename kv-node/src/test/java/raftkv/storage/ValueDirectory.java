package raftkv.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/** A level-3 data directory for tests of the tools, with a checkpoint of large values. */
public final class ValueDirectory {
  public static final int KEYS = 20;
  public static final int VALUE_BYTES = 1_800;

  private final MemoryDisk disk = new MemoryDisk();
  private final ValueNode node = ValueNode.formed(disk, 3);

  /** Writes each key once, and the last one twice. */
  public ValueDirectory() {
    node.node.directory.writeClusterId(node.machine.clusterId());
    for (int key = 0; key < KEYS; key++) {
      commit(new Put(null, key(key), value(key)));
    }
    commit(new Put(null, key(KEYS - 1), value(KEYS - 1)));
    node.checkpoint();
  }

  public static Bytes key(int number) {
    return ValueNode.key(number);
  }

  public static KvValue value(int number) {
    return ValueNode.value(number, VALUE_BYTES);
  }

  public void commit(KvCommand command) {
    node.commit(command);
  }

  public void commit(EntryKind kind, Bytes body) {
    node.commit(node.next(kind, body));
  }

  public void checkpoint() {
    node.checkpoint();
  }

  public byte[] backup() {
    return node.stream();
  }

  public ValueHandle handle(int key) {
    return node.machine.get(key(key)).handle();
  }

  public String fileOf(ValueHandle handle) {
    return node.files.nameOf(ValueLocation.file(handle.location()));
  }

  /** Copies the files to a new directory, with a flipped bit in each of these values. */
  public Path copyTo(Path directory, ValueHandle... damaged) throws IOException {
    Files.createDirectory(directory);
    for (String name : disk.list()) {
      Files.write(directory.resolve(name), disk.contents(name));
    }
    for (ValueHandle handle : damaged) {
      Path file = directory.resolve(fileOf(handle));
      byte[] bytes = Files.readAllBytes(file);
      bytes[(int) ValueLocation.offset(handle.location()) + 9] ^= 1;
      Files.write(file, bytes);
    }
    return directory;
  }
}
