package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchRequest;

/** Makes programs about where watches start and resume. They never compact or run alone. */
final class WatchGenerator {
  private static final List<ByteString> KEYS =
      List.of(ByteString.copyFromUtf8("a"), ByteString.copyFromUtf8("b"));
  private static final ByteString END = ByteString.copyFromUtf8("c");

  /** Two such values do not fit into one of the product's watch responses. */
  private static final ByteString LARGE = LargeValues.placeholder(600_000);

  private final Random random;
  private final List<Step> steps = new ArrayList<>();

  private WatchGenerator(long seed) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
  }

  /** Returns a program of clients that resume from headers, or do not wait for {@code created}. */
  static Program generate(long seed) {
    WatchGenerator generator = new WatchGenerator(seed);
    for (int left = 4 + generator.random.nextInt(8); left > 0; left--) {
      generator.addClient();
    }
    return new Program(List.copyOf(generator.steps), false);
  }

  /** Returns a program that uses revision 1. It needs servers that have never compacted. */
  static Program generateForNewStore(long seed) {
    WatchGenerator generator = new WatchGenerator(seed);
    generator.addFirstRevision();
    generator.addWrite(generator.key(), generator.smallValue());
    generator.addFirstRevision();
    generator.add(Step.RESUME, generator.watch(1));
    return new Program(List.copyOf(generator.steps), false);
  }

  private void addClient() {
    switch (random.nextInt(5)) {
      case 0 -> addWrite(key(), smallValue());
      case 1 -> addWrite(key(), LARGE);
      case 2 -> add(Step.RESUME, watch(Name.LATER_REVISION.of(random.nextInt(steps.size() + 1))));
      default -> {
        add(Step.WATCH_NO_WAIT, watch(0));
        addWrite(key(), smallValue());
      }
    }
  }

  private void addFirstRevision() {
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(key()).setRevision(1);
    add("Range", range.build());
    add("Range", range.setRangeEnd(END).build());
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addSuccessBuilder().setRequestRange(range);
    add("Txn", txn.build());
    add("Watch", watch(1));
  }

  private void addWrite(ByteString key, ByteString value) {
    if (random.nextInt(6) == 0) {
      add("DeleteRange", DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(END).build());
    } else {
      add("Put", PutRequest.newBuilder().setKey(key).setValue(value).build());
    }
  }

  private WatchRequest watch(long startRevision) {
    WatchCreateRequest.Builder watch =
        WatchCreateRequest.newBuilder()
            .setKey(KEYS.get(0))
            .setRangeEnd(random.nextInt(4) == 0 ? ByteString.EMPTY : END)
            .setStartRevision(startRevision)
            .setPrevKv(random.nextInt(4) == 0);
    return WatchRequest.newBuilder().setCreateRequest(watch).build();
  }

  private ByteString key() {
    return KEYS.get(random.nextInt(KEYS.size()));
  }

  private ByteString smallValue() {
    return ByteString.copyFromUtf8(Integer.toString(steps.size()));
  }

  private void add(String method, Message request) {
    steps.add(new Step(steps.size() + 1, method, request));
  }
}
