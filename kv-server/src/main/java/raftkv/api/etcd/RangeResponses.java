package raftkv.api.etcd;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import raftkv.proto.etcd.DeleteRangeResponse;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.PutResponse;
import raftkv.proto.etcd.RangeResponse;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.proto.etcd.ResponseOp;
import raftkv.proto.etcd.TxnResponse;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeResult;
import raftkv.state.model.TxnResult;

/** Encodes the responses that can contain any number of keys and values. */
final class RangeResponses {
  private RangeResponses() {}

  /** A {@code RangeResponse}. */
  static WireMessage range(RangeResult range, boolean keysOnly, ResponseHeader header) {
    RangeResponse summary =
        RangeResponse.newBuilder()
            .setHeader(header)
            .setCount(range.count())
            .setMore(range.hasMore())
            .build();
    return WireMessage.concat(List.of(WireMessage.of(summary), kvs(range.entries(), keysOnly)));
  }

  /** A {@code RangeResponse} with nothing but {@code kvs}. */
  static WireMessage kvs(List<KvEntry> entries, boolean keysOnly) {
    return entries(RangeResponse.KVS_FIELD_NUMBER, entries, keysOnly);
  }

  /** A {@code KeyValue} field for each entry. No value is read until the message is written. */
  static WireMessage entries(int field, List<KvEntry> entries, boolean keysOnly) {
    long size = 0;
    boolean hasLargeValues = false;
    for (KvEntry entry : entries) {
      size += WireMessage.fieldSize(field, sizeOf(entry, keysOnly));
      hasLargeValues |= entry.handle() != null;
    }
    return new WireMessage(
        size,
        keysOnly || !hasLargeValues,
        out -> {
          for (KvEntry entry : entries) {
            write(out, field, entry, keysOnly);
          }
        });
  }

  private static int sizeOf(KvEntry entry, boolean keysOnly) {
    int size =
        CodedOutputStream.computeByteArraySize(KeyValue.KEY_FIELD_NUMBER, entry.keyArray())
            + CodedOutputStream.computeInt64Size(
                KeyValue.CREATE_REVISION_FIELD_NUMBER, entry.createIndex())
            + CodedOutputStream.computeInt64Size(
                KeyValue.MOD_REVISION_FIELD_NUMBER, entry.modIndex())
            + CodedOutputStream.computeInt64Size(KeyValue.VERSION_FIELD_NUMBER, entry.version());
    if (hasValue(entry, keysOnly)) {
      size += (int) WireMessage.fieldSize(KeyValue.VALUE_FIELD_NUMBER, entry.valueLength());
    }
    if (entry.lease() != KvEntry.NO_LEASE) {
      size += CodedOutputStream.computeInt64Size(KeyValue.LEASE_FIELD_NUMBER, entry.lease());
    }
    return size;
  }

  private static void write(CodedOutputStream out, int field, KvEntry entry, boolean keysOnly)
      throws IOException {
    WireMessage.beginField(out, field, sizeOf(entry, keysOnly));
    out.writeByteArray(KeyValue.KEY_FIELD_NUMBER, entry.keyArray());
    out.writeInt64(KeyValue.CREATE_REVISION_FIELD_NUMBER, entry.createIndex());
    out.writeInt64(KeyValue.MOD_REVISION_FIELD_NUMBER, entry.modIndex());
    out.writeInt64(KeyValue.VERSION_FIELD_NUMBER, entry.version());
    if (hasValue(entry, keysOnly)) {
      Bytes value = entry.valueBytes();
      out.writeByteArray(
          KeyValue.VALUE_FIELD_NUMBER, value.array(), value.offset(), value.length());
    }
    if (entry.lease() != KvEntry.NO_LEASE) {
      out.writeInt64(KeyValue.LEASE_FIELD_NUMBER, entry.lease());
    }
  }

  private static boolean hasValue(KvEntry entry, boolean keysOnly) {
    return !keysOnly && entry.valueLength() > 0;
  }

  /** A {@code PutResponse}. */
  static WireMessage put(TxnResult.Stored stored, ResponseHeader header) {
    WireMessage summary = WireMessage.of(PutResponse.newBuilder().setHeader(header).build());
    KvEntry previous = stored.previous();
    return previous == null
        ? summary
        : WireMessage.concat(
            List.of(summary, entries(PutResponse.PREV_KV_FIELD_NUMBER, List.of(previous), false)));
  }

  /** A {@code DeleteRangeResponse}. */
  static WireMessage delete(TxnResult.Removed removed, ResponseHeader header) {
    DeleteRangeResponse summary =
        DeleteRangeResponse.newBuilder().setHeader(header).setDeleted(removed.count()).build();
    return WireMessage.concat(
        List.of(
            WireMessage.of(summary),
            entries(DeleteRangeResponse.PREV_KVS_FIELD_NUMBER, removed.previous(), false)));
  }

  /** A {@code TxnResponse}. As in etcd, the headers of its operations name only the revision. */
  static WireMessage transaction(TxnResult.Branch branch, ResponseHeader header) {
    return branch(
        branch, header, ResponseHeader.newBuilder().setRevision(header.getRevision()).build());
  }

  private static WireMessage branch(
      TxnResult.Branch branch, ResponseHeader header, ResponseHeader inner) {
    List<WireMessage> parts = new ArrayList<>();
    parts.add(
        WireMessage.of(
            TxnResponse.newBuilder().setHeader(header).setSucceeded(branch.succeeded()).build()));
    for (TxnResult result : branch.results()) {
      parts.add(operation(result, inner).asField(TxnResponse.RESPONSES_FIELD_NUMBER));
    }
    return WireMessage.concat(parts);
  }

  private static WireMessage operation(TxnResult result, ResponseHeader header) {
    return switch (result) {
      case TxnResult.Stored stored ->
          put(stored, header).asField(ResponseOp.RESPONSE_PUT_FIELD_NUMBER);
      case TxnResult.Removed removed ->
          delete(removed, header).asField(ResponseOp.RESPONSE_DELETE_RANGE_FIELD_NUMBER);
      // A read of keys only has dropped the values already.
      case TxnResult.Found(var range) ->
          range(range, false, header).asField(ResponseOp.RESPONSE_RANGE_FIELD_NUMBER);
      // As in etcd, the header of a nested transaction is empty.
      case TxnResult.Branch nested ->
          branch(nested, ResponseHeader.getDefaultInstance(), header)
              .asField(ResponseOp.RESPONSE_TXN_FIELD_NUMBER);
    };
  }
}
