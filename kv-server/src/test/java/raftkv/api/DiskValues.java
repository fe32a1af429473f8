package raftkv.api;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import raftkv.raft.Bytes;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.storage.ColdVolume;
import raftkv.storage.MemoryDisk;
import raftkv.storage.values.FileValueStore;
import raftkv.storage.values.ValueFiles;
import raftkv.storage.values.ValueWriter;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/** The services on real value files, without a cache. Workers run only when the test says so. */
final class DiskValues {
  final Queue<Runnable> loader = new ArrayDeque<>();
  final Queue<Runnable> reader = new ArrayDeque<>();
  private final MemoryDisk disk = new MemoryDisk();
  final ValueFiles files = new ValueFiles(disk);
  final ServiceFixture node =
      new ServiceFixture(CallMode.UNARY, new FileValueStore(files, loader::add, loader::add))
          .atNewestLevel(ModelLimits.withHistory(64 << 20));
  private final ValueWriter writer = new ValueWriter(files);

  DiskValues() {
    node.worker = reader::add;
  }

  /** Stores a value that is only on disk. Watches do not see it before {@link #settle}. */
  ByteString put(String key, int size) throws IOException {
    byte[] value = new byte[size];
    new Random(node.machine.appliedIndex()).nextBytes(value);
    node.requests.log.apply(new Put(null, bytes(key), KvValue.bytes(value)));
    handle(key).move(ValueLocation.NONE, writer.append(Bytes.wrap(value)));
    writer.sync();
    handle(key).evict();
    return ByteString.copyFrom(value);
  }

  List<ByteString> putAll(int count, int size) throws IOException {
    List<ByteString> values = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      values.add(put("k" + (100 + i), size));
    }
    return values;
  }

  /** From now on, the first read of each page is slow. */
  ColdVolume reboot() {
    return new ColdVolume(disk, files);
  }

  ValueHandle handle(String key) {
    return node.machine.get(bytes(key)).handle();
  }

  void damage(String key) {
    handle(key).move(handle(key).location(), handle(key).location() + 1);
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(ByteString.copyFromUtf8(text).toByteArray());
  }

  /** Runs one task. The loop is held meanwhile, or it would share the worker's disk access. */
  void step(Queue<Runnable> worker) {
    node.loop.hold();
    worker.remove().run();
    node.loop.release();
  }

  void settle() {
    node.requests.changed();
    while (!loader.isEmpty() || !reader.isEmpty()) {
      step(loader.isEmpty() ? reader : loader);
    }
  }

  void exhaustRetries() {
    for (int i = 0; i < 8; i++) {
      settle();
      node.loop.runTimers();
    }
  }

  <T> T await(Future<T> call) throws Exception {
    settle();
    return call.get(0, TimeUnit.SECONDS);
  }
}
