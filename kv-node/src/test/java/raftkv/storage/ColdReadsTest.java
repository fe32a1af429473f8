package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.SnapshotStore;
import raftkv.raft.Bytes;
import raftkv.state.model.Compact;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.storage.values.ReadAhead;
import raftkv.storage.values.ValueWriter;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueUnavailable;

/**
 * How many reads each kind of reader needs, and how many of them one after the other. The values
 * take 6 MB, and were written in random order. Read one by one, they would take 1,500 of each.
 */
final class ColdReadsTest {
  private static final int KEYS = 1_500;
  private static final int VALUE_BYTES = 4_000;
  private static final long ALL_BYTES = (long) KEYS * VALUE_BYTES;

  private final MemoryDisk disk = new MemoryDisk();
  private final ValueNode node = ValueNode.formed(disk, 3);
  private final Received received = new Received();
  private final List<ValueHandle> inKeyOrder = new ArrayList<>();
  private ColdVolume volume;

  private static final class Received implements ValueReceiver {
    final Map<ValueHandle, Bytes> values = new HashMap<>();
    final List<ValueHandle> failed = new ArrayList<>();
    boolean expectsMore;

    @Override
    public boolean expectsMore() {
      return expectsMore;
    }

    @Override
    public void accept(ValueHandle handle, Bytes value) {
      assertThat(ValueHandle.checksumOf(value)).isEqualTo(handle.checksum());
      assertThat(values.put(handle, value)).isNull();
    }

    @Override
    public void failed(ValueHandle handle, ValueUnavailable failure) {
      failed.add(handle);
    }
  }

  @BeforeEach
  void writeInRandomOrder() throws IOException {
    node.files.configure(16 << 20, 2);
    List<Integer> keys = new ArrayList<>(IntStream.range(0, KEYS).boxed().toList());
    Collections.shuffle(keys, new Random(1));
    ValueWriter writer = new ValueWriter(node.files);
    for (int key : keys) {
      KvValue value = ValueNode.value(key, VALUE_BYTES);
      node.machine.apply(node.next(new Put(null, ValueNode.key(key), value)));
      ValueHandle handle = node.machine.get(ValueNode.key(key)).handle();
      handle.move(ValueLocation.NONE, writer.append(value.bytes()));
      handle.evict();
    }
    writer.sync();
    node.machine.captureState().valueHandles().forEachRemaining(inKeyOrder::addAll);
    volume = new ColdVolume(disk, node.files);
    node.values.limitReadAhead(64 << 20);
  }

  private SnapshotFile checkpoint() {
    node.node.snapshots.save(node.machine.captureState(), 1, saved -> {});
    node.node.run();
    return node.node.snapshots.newest();
  }

  /** The snapshot as it is read without a window. */
  private byte[] plainStream() {
    checkpoint();
    volume.caches = false;
    node.values.limitReadAhead(0);
    byte[] stream = node.stream();
    assertThat(volume.serialReads).isEqualTo(KEYS);
    volume.resetCounts();
    return stream;
  }

  private void assertReads(int reads, int serialReads) {
    assertThat(List.of(volume.reads, volume.serialReads)).containsExactly(reads, serialReads);
  }

  @Test
  void coldBatchIsMergedAndOverlaps() {
    assertThat(node.files.readAll(inKeyOrder, received)).isTrue();

    assertThat(received.values).hasSize(KEYS);
    assertReads(25, 7);
    assertThat(volume.bytes).isCloseTo(ALL_BYTES, withinPercentage(1));
  }

  @Test
  void warmBatchReadsEachValueOnceOnItsOwnThread() {
    node.files.readAll(inKeyOrder, new Received());
    volume.resetCounts();

    assertThat(node.files.readAll(inKeyOrder, received)).isFalse();

    assertThat(List.of(volume.calls, volume.handOvers)).containsExactly(KEYS, 0);
  }

  @Test
  void readThatOnlyLostTheProcessorCostsOneWave() {
    node.files.readAll(inKeyOrder, new Received());
    volume.resetCounts();
    long[] clock = {0};
    node.files.resources().use(task -> volume.handOvers++, () -> clock[0]++ == 0 ? 0 : 1L << 30);

    node.files.readAll(inKeyOrder, received);

    assertThat(received.values).hasSize(KEYS);
    assertThat(volume.handOvers).isBetween(1, 7);
  }

  @Test
  void pagesOfAListShareTheirReads() {
    received.expectsMore = true;
    for (int from = 0; from < KEYS; from += 30) {
      node.files.readAll(inKeyOrder.subList(from, from + 30), received);
    }

    assertThat(received.values).hasSize(KEYS);
    assertReads(94, 35);
  }

  @Test
  void distantValuesAreNotMerged() {
    inKeyOrder.sort(Comparator.comparingLong(ValueHandle::location));
    List<ValueHandle> sparse =
        IntStream.range(0, 65).mapToObj(i -> inKeyOrder.get(20 * i)).toList();

    node.files.readAll(sparse, received);

    assertReads(65, 1 + 64 / 8);
    assertThat(volume.bytes).isLessThanOrEqualTo(65 * 2 * 4_096);
  }

  @Test
  void wavesShrinkWhileTheWalIsBusy() {
    node.files
        .resources()
        .preferring(Runnable::run)
        .execute(() -> node.files.readAll(inKeyOrder, received));

    assertThat(received.values).hasSize(KEYS);
    assertThat(volume.bytes / volume.serialReads).isLessThanOrEqualTo(256 << 10);

    volume.resetCounts();
    volume.caches = false;
    node.files.readAll(inKeyOrder, new Received());
    assertThat(volume.bytes / volume.serialReads).isBetween(512L << 10, 1L << 20);
  }

  @Test
  void damageInAWaveFailsOnlyThatValueAndIsReportedOnce() {
    List<ValueHandle> reported = new ArrayList<>();
    node.values.onDamage(reported::add);
    ValueHandle shifted = inKeyOrder.get(700);
    shifted.move(shifted.location(), shifted.location() + 1);
    ValueHandle beyondTheEnd = inKeyOrder.get(800);
    beyondTheEnd.move(beyondTheEnd.location(), beyondTheEnd.location() + 2 * ALL_BYTES);
    ValueHandle repaired = inKeyOrder.get(900);
    repaired.repair(node.files.read(repaired));

    node.files.readAll(inKeyOrder, received);

    assertThat(received.values).hasSize(KEYS - 2);
    assertThat(received.failed).containsExactly(shifted, beyondTheEnd).isEqualTo(reported);
  }

  @Test
  void snapshotThatFitsOneWindowIsReadOnce() {
    byte[] expected = plainStream();
    node.values.limitReadAhead(64 << 20);

    assertThat(node.stream()).isEqualTo(expected);

    assertReads(33, 15);
    assertThat(node.files.resources().claimedBytes()).isZero();
  }

  @Test
  void largerSnapshotTakesSeveralSweeps() {
    byte[] expected = plainStream();
    node.values.limitReadAhead(2 << 20);

    assertThat(drain(() -> assertThat(node.files.resources().claimedBytes()).isLessThan(2 << 20)))
        .isEqualTo(expected);

    assertReads(148, 71);
  }

  @Test
  void warmSnapshotHoldsNoWindow() {
    checkpoint();
    node.stream();
    volume.resetCounts();

    drain(() -> assertThat(node.files.resources().claimedBytes()).isZero());

    assertThat(List.of(volume.calls, volume.handOvers)).containsExactly(KEYS, 0);
  }

  @Test
  void windowIsGivenUpAtOnceWhenTheStateNeedsItsHeap() {
    byte[] expected = plainStream();
    node.values.limitReadAhead(64 << 20);

    byte[] stream =
        drain(() -> {
          if (node.files.resources().claimedBytes() > 4 << 20) {
            node.values.limitReadAhead(4 << 20);
            assertThat(node.files.resources().claimedBytes()).isZero();
          }
        });

    assertThat(stream).isEqualTo(expected);
    assertThat(volume.reads).as("smaller windows have followed").isBetween(60, KEYS / 10);
  }

  @Test
  void piecesKeepComingWhileAWindowLoadsFromAVerySlowVolume() {
    byte[] expected = plainStream();
    node.values.limitReadAhead(64 << 20);
    volume.latencyNanos = TimeUnit.SECONDS.toNanos(1);
    int[] readsBefore = {0};

    byte[] stream =
        drain(() -> {
          assertThat(volume.reads - readsBefore[0])
              .as("its own values, and a wave or two")
              .isLessThanOrEqualTo(17 + 8);
          readsBefore[0] = volume.reads;
        });

    assertThat(stream).isEqualTo(expected);
    assertThat(volume.reads).isLessThan(KEYS / 10);
  }

  @Test
  void concurrentSnapshotsShareTheHeap() {
    byte[] expected = plainStream();
    node.values.limitReadAhead(8 << 20);
    SnapshotSource other = node.node.snapshots.open(node.node.snapshots.newest());
    other.read(0, 1 << 20, piece -> {});
    node.node.run();
    assertThat(node.files.resources().claimedBytes()).isEqualTo(7 << 20);

    assertThat(drain(() -> assertThat(node.files.resources().claimedBytes()).isEqualTo(7 << 19)))
        .isEqualTo(expected);

    List<Bytes> rest = new ArrayList<>();
    other.read(1 << 20, expected.length, rest::add);
    node.node.run();
    assertThat(rest).containsExactly(Bytes.wrap(expected).from(1 << 20));
    assertThat(volume.reads).isLessThan(2 * KEYS / 10);
  }

  @Test
  void damagedValueEndsASnapshotThatReadsAhead() {
    ValueHandle shifted = inKeyOrder.get(700);
    shifted.move(shifted.location(), shifted.location() + 1);
    checkpoint();

    assertThat(node.stream()).hasSizeBetween(600 * VALUE_BYTES, 720 * VALUE_BYTES);

    assertThat(node.files.resources().claimedBytes()).isZero();
  }

  @Test
  void readerMayLeaveValuesOutRepeatThemOrAskForOthers() {
    List<ValueHandle> listed = new ArrayList<>(inKeyOrder.subList(1, KEYS));
    listed.addAll(inKeyOrder.subList(100, 200));
    List<ValueHandle> asked = new ArrayList<>(listed);
    asked.subList(300, 1_200).clear();
    asked.add(asked.size() - 1, inKeyOrder.get(0));
    node.values.limitReadAhead(2 << 20);

    try (ReadAhead reader = new ReadAhead(node.files, List.of(listed)::iterator)) {
      for (ValueHandle handle : asked) {
        assertThat(ValueHandle.checksumOf(Bytes.wrap(reader.read(handle))))
            .isEqualTo(handle.checksum());
      }
    }

    assertThat(volume.reads).isLessThan(asked.size() / 4);
  }

  private byte[] drain(Runnable afterEachPiece) {
    SnapshotFile file = node.node.snapshots.newest();
    SnapshotSource source = node.node.snapshots.open(file);
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (all.size() < file.sizeBytes()) {
      source.read(all.size(), 64 << 10, piece -> all.writeBytes(piece.toByteArray()));
      node.node.run();
      afterEachPiece.run();
    }
    source.close();
    node.node.run();
    return all.toByteArray();
  }

  @Test
  void receiverOfASnapshotChecksItsOwnValuesInFileOrder() {
    byte[] stream = plainStream();
    node.values.limitReadAhead(64 << 20);
    List<SnapshotStore.Received> outcome = new ArrayList<>();
    long fileBytes = node.files.totalBytes();

    SnapshotStore.Incoming incoming =
        node.node.snapshots.receive(node.node.snapshots.newest(), node.machine.captureState());
    incoming.take(Bytes.wrap(stream), () -> {});
    incoming.finish(outcome::add);
    node.node.run();

    assertThat(outcome).singleElement().isInstanceOf(SnapshotStore.Received.Durable.class);
    assertThat(node.files.totalBytes()).as("all values are reused").isEqualTo(fileBytes);
    assertReads(33, 15);
    assertThat(node.files.resources().claimedBytes()).isZero();
  }

  @Test
  void reclamationCopiesInFileOrder() {
    for (int key = 0; key < KEYS; key++) {
      if (key % 3 != 0) {
        node.machine.apply(node.next(new Put(null, ValueNode.key(key), KvValue.text("small"))));
      }
    }
    node.machine.apply(node.next(new Compact(null, node.machine.history().newest())));
    long file = ValueLocation.file(inKeyOrder.get(0).location());
    node.files.configure(256 << 10, 2);

    checkpoint();

    assertThat(inKeyOrder)
        .filteredOn(handle -> ValueLocation.file(handle.location()) != file)
        .hasSizeGreaterThanOrEqualTo(KEYS / 3);
    assertReads(25, 7);
  }
}
