package raftkv.api.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import raftkv.api.InvalidRequest;
import raftkv.net.inbound.ReceivedBytes;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.proto.kv.v1.ReadOptions;
import raftkv.proto.kv.v1.Routing;
import raftkv.raft.Bytes;
import raftkv.state.KvStateMachine;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.SizeLimit;
import raftkv.state.model.ValueKind;

/** Reads and checks the fields that several requests share. Used on the loop. */
final class RequestFields {
  /** What a request may have besides the largest value: its key and the other fields. */
  private static final int SPARE_REQUEST_BYTES = 256 << 10;

  private static final int DEFAULT_PAGE = 100;
  private static final long MILLISECOND = 1_000_000;
  private static final long MAX_STALENESS_MS = Long.MAX_VALUE / MILLISECOND;

  private final KvStateMachine machine;

  RequestFields(KvStateMachine machine) {
    this.machine = machine;
  }

  static WriteRequest.Routing routing(Routing routing) {
    return switch (routing) {
      case ROUTING_UNSPECIFIED, ROUTING_ANY -> WriteRequest.Routing.ANY;
      case ROUTING_LEADER_ONLY -> WriteRequest.Routing.LEADER_ONLY;
      case UNRECOGNIZED ->
          throw new InvalidRequest("ROUTING_UNKNOWN", "routing", "unknown value for routing");
    };
  }

  static ReadRequest.Consistency consistency(ReadOptions read) {
    InvalidRequest.unlessNumber(read.getMinIndex(), "min_index");
    InvalidRequest.unlessNumber(read.getMaxStalenessMs(), "max_staleness_ms");
    return switch (read.getConsistency()) {
      case CONSISTENCY_STALE ->
          new ReadRequest.Stale(
              read.getMinIndex(),
              Math.min(read.getMaxStalenessMs(), MAX_STALENESS_MS) * MILLISECOND);
      case CONSISTENCY_UNSPECIFIED, CONSISTENCY_LINEARIZABLE -> linearizable(read);
      case UNRECOGNIZED ->
          throw new InvalidRequest(
              "CONSISTENCY_UNKNOWN", "read.consistency", "unknown value for read.consistency");
    };
  }

  /** Refuses options that apply only to stale reads, instead of ignoring them. */
  private static ReadRequest.Consistency linearizable(ReadOptions read) {
    InvalidRequest.unless(
        read.getMinIndex() == 0 && read.getMaxStalenessMs() == 0,
        "READ_OPTIONS_INVALID",
        "read.consistency",
        "min_index and max_staleness_ms require CONSISTENCY_STALE");
    return new ReadRequest.Linearizable();
  }

  KvLimits limits() {
    return machine.requestLimits();
  }

  /** Returns the key of a request that has it as text or as bytes. */
  Bytes key(String text, ByteString bytes) {
    if (bytes.isEmpty()) {
      return key(utf8(text));
    }
    InvalidRequest.unless(
        text.isEmpty(), "KEYS_AMBIGUOUS", "key_bytes", "key cannot be combined with key_bytes");
    return key(bytes.toByteArray());
  }

  /** Returns the key after checking its size. */
  Bytes key(byte[] key) {
    InvalidRequest.unless(key.length > 0, "KEY_EMPTY", "key", "key is empty");
    return sized(key, "KEY_TOO_LARGE", "key", limits().maxKeyBytes());
  }

  /** Returns the prefix after checking its size. An empty prefix matches all keys. */
  Bytes prefix(ByteString prefix) {
    return sized(prefix.toByteArray(), "PREFIX_TOO_LARGE", "prefix", limits().maxKeyBytes());
  }

  /**
   * Returns a bound of a range after checking its size. It may be one byte longer than a key: the
   * next key after another one ends with a zero byte.
   */
  Bytes bound(ByteString key, String field) {
    return sized(key.toByteArray(), "KEY_TOO_LARGE", field, limits().maxKeyBytes() + 1);
  }

  /** Returns the number of entries of a page, which has a default and a limit. */
  int pageSize(int asked) {
    int max = limits().maxPageEntries();
    InvalidRequest.unless(
        asked >= 0 && asked <= max,
        "PAGE_SIZE_INVALID",
        "page_size",
        "page_size is " + asked + ", but must be between 0 and " + max);
    return asked == 0 ? Math.min(DEFAULT_PAGE, max) : asked;
  }

  /** Returns the id of a lease. 0 stands for a missing one. */
  static long lease(long id) {
    InvalidRequest.unless(
        id != KvEntry.NO_LEASE, "LEASE_ID_MISSING", "lease_id", "lease_id is missing or 0");
    return id;
  }

  /**
   * Returns the time of a lease in milliseconds. 0 is refused: a program that computes it by
   * mistake must not store a key for ever.
   */
  static long ttlMillis(long ttl) {
    InvalidRequest.unless(
        ttl >= 1 && ttl <= GrantLease.MAX_TTL_MILLIS,
        "TTL_OUT_OF_RANGE",
        "ttl_ms",
        "ttl_ms is "
            + Long.toUnsignedString(ttl)
            + ", but must be between 1 and "
            + GrantLease.MAX_TTL_MILLIS);
    return ttl;
  }

  KvValue text(String text, String field) {
    return value(ValueKind.TEXT, Bytes.wrap(utf8(text)), field);
  }

  KvValue bytes(ByteString bytes, String field) {
    return value(ValueKind.BYTES, ReceivedBytes.of(bytes), field);
  }

  private KvValue value(ValueKind kind, Bytes bytes, String field) {
    // The error names the limit in force, which may be lower than the one checked here.
    KvLimits named = bytes.length() > limits().maxValueBytes() ? machine.limits() : limits();
    return new KvValue(kind, sized(bytes, "VALUE_TOO_LARGE", field, named.maxValueBytes()));
  }

  static @Nullable RequestIdentity identity(
      String clientId, long seqNum, @Nullable Long ackSeq, @Nullable Long sessionStart) {
    if (clientId.isEmpty()) {
      InvalidRequest.unless(
          seqNum == 0 && ackSeq == null && sessionStart == null,
          "CLIENT_ID_MISSING",
          "client_id",
          "seq_num, ack_seq and session_start require client_id");
      return null;
    }
    Bytes id =
        sized(
            utf8(clientId),
            "CLIENT_ID_TOO_LARGE",
            "client_id",
            RequestIdentity.MAX_CLIENT_ID_BYTES);
    InvalidRequest.unless(
        seqNum != 0, "SEQ_NUM_MISSING", "seq_num", "client_id requires a seq_num of at least 1");
    InvalidRequest.unlessNumber(seqNum, "seq_num");
    if (sessionStart != null) {
      InvalidRequest.unlessNumber(sessionStart, "session_start");
    }
    if (ackSeq != null) {
      InvalidRequest.unlessNumber(ackSeq, "ack_seq");
      InvalidRequest.unless(
          ackSeq < seqNum, "ACK_SEQ_INVALID", "ack_seq", "ack_seq must be less than seq_num");
    }
    return new RequestIdentity(
        id,
        seqNum,
        ackSeq == null ? RequestIdentity.NO_ACK : ackSeq,
        sessionStart == null ? 0 : sessionStart);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static Bytes sized(byte[] bytes, String reason, String field, int maxBytes) {
    return sized(Bytes.wrap(bytes), reason, field, maxBytes);
  }

  private static Bytes sized(Bytes bytes, String reason, String field, int maxBytes) {
    if (bytes.length() > maxBytes) {
      throw new InvalidRequest(reason, field, SizeLimit.sentence(field, bytes.length(), maxBytes));
    }
    return bytes;
  }

  /**
   * Checks the size of the whole request. A value and an expected value can be too large together.
   */
  void checkSize(MessageLite request) {
    int maxBytes = limits().maxValueBytes() + SPARE_REQUEST_BYTES;
    int size = request.getSerializedSize();
    if (size > maxBytes) {
      throw new InvalidRequest(
          "REQUEST_TOO_LARGE", "request", SizeLimit.sentence("request", size, maxBytes));
    }
  }
}
