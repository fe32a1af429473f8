package raftkv.api.kv;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import raftkv.api.InvalidRequest;
import raftkv.api.TimeMarks;
import raftkv.node.contract.NodeStatus;
import raftkv.proto.kv.v1.AdjustableLimits;
import raftkv.proto.kv.v1.Limits;
import raftkv.proto.kv.v1.Usage;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvLimits;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.SetLimits;
import raftkv.state.store.History;

/** Converts limits and their usage to and from {@code kv.v1}. */
final class LimitMessages {
  private LimitMessages() {}

  static SetLimits command(AdjustableLimits request) {
    InvalidRequest.unless(
        request.getUnknownFields().asMap().isEmpty(),
        "LIMIT_INVALID",
        "limits",
        "one of the limits is not supported by this version");
    Map<Limit, Long> values = new TreeMap<>();
    for (Limit limit : Limit.values()) {
      if (request.hasField(field(limit))) {
        long value = (Long) request.getField(field(limit));
        InvalidRequest.unless(limit.allows(value), "LIMIT_INVALID", limit.field(), limit.rule());
        values.put(limit, value);
      }
    }
    return new SetLimits(OnlineLimits.of(values));
  }

  static AdjustableLimits adjustable(KvStateMachine machine) {
    AdjustableLimits.Builder message = AdjustableLimits.newBuilder();
    machine
        .onlineLimits()
        .values()
        .forEach((limit, value) -> message.setField(field(limit), value));
    return message.setMaxTxnOperations(machine.limits().maxBatchOperations()).build();
  }

  private static FieldDescriptor field(Limit limit) {
    return AdjustableLimits.getDescriptor().findFieldByName(limit.field());
  }

  static Usage usage(KvStateMachine machine, NodeStatus.StoreStatus store, TimeMarks marks) {
    History.View history = machine.history();
    return Usage.newBuilder()
        .setDataBytes(machine.liveBytes())
        .setIndexBytes(machine.dataBytes())
        .setMaxIndexBytes(store.maxIndexBytes())
        .setLeases(machine.leases().count())
        .setMaxLeases(store.maxLeases())
        .setHistoryBytes(machine.historyBytes())
        .setHistoryHeapBytes(machine.historyHeapBytes())
        .setHistoryAgeMs(TimeUnit.NANOSECONDS.toMillis(marks.historyAgeNanos(machine, store)))
        .setOldestIndex(history == null ? 0 : history.oldest)
        .putAllMemberHeapBytes(machine.onlineLimits().heaps())
        .build();
  }

  static Limits limits(KvLimits limits) {
    return Limits.newBuilder()
        .setMaxKeyBytes(limits.maxKeyBytes())
        .setMaxValueBytes(limits.maxValueBytes())
        .setMaxPageEntries(limits.maxPageEntries())
        .setMaxPageBytes(limits.maxPageBytes())
        .setMaxSessions(limits.maxSessions())
        .setSessionWindow(limits.sessionWindow())
        .setMaxStoredAnswerBytes(limits.maxStoredAnswerBytes())
        .build();
  }
}
