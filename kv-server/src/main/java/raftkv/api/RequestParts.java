package raftkv.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.function.Consumer;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.ports.MemoryPlan;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvLimits;
import raftkv.state.model.Rejection;

/**
 * Parses clients' requests within a bound on the heap. Two bytes can encode a nested message or an
 * element of a list, and each such <i>part</i> becomes an object, so the size of a request bounds
 * nothing. The encoded bytes are therefore scanned first, and a request is refused if it has more
 * parts than the cluster's largest transaction needs, or than its smallest heap has room for.
 * Unknown fields are discarded. Used on the loop.
 */
public final class RequestParts {
  /** A request of up to this size is harmless, and needs none of that. */
  static final int SMALL_BYTES = 1 << 10;

  /** For each unit of the limit: a condition of two parts, and two operations of three. */
  private static final int PARTS_PER_OPERATION = 8;

  /** Nested transactions may add operations and conditions. */
  private static final int SPARE_PARTS = 32_768;

  /** The heap of a part, parsed and converted. It was measured with the largest transaction. */
  private static final int PART_BYTES = 200;

  /** protobuf's own limit. */
  private static final int MAX_DEPTH = 100;

  private static final Refusal NO_ROOM =
      Refusal.notApplied(
          Refusal.Reason.TOO_MANY_OPERATIONS,
          "the transaction has more conditions and operations than the heap has room for: split it"
              + " up, or raise KV_HEAP");

  /** The request has more parts than this node's state allows. */
  public static final class TooManyPartsException extends Exception {
    private static final long serialVersionUID = 1L;

    private final long parts;

    private TooManyPartsException(long parts) {
      super(null, null, false, false);
      this.parts = parts;
    }
  }

  private final KvStateMachine machine;
  private final Requests requests;

  public RequestParts(KvStateMachine machine, Requests requests) {
    this.machine = machine;
    this.requests = requests;
  }

  /** Parses a request of the type that the parser and the descriptor name. */
  public <Q extends Message> Q parse(ByteString bytes, Parser<Q> parser, Descriptor type)
      throws IOException, TooManyPartsException {
    if (bytes.size() <= SMALL_BYTES) {
      return parser.parseFrom(bytes);
    }
    long parts = count(bytes.newCodedInput(), type, 0);
    if (parts > maxParts(machine.limits()) || parts > maxPartsInHeap()) {
      throw new TooManyPartsException(parts);
    }
    return DiscardUnknownFieldsParser.wrap(parser).parseFrom(bytes);
  }

  /**
   * Words the refusal, perhaps in a later turn. This node may lag behind a raised limit, so it
   * first makes its state current. The request is not kept meanwhile: its client has to retry.
   */
  public void refuse(TooManyPartsException request, Consumer<Refusal> refused) {
    if (request.parts > maxParts(machine.requestLimits())) {
      refused.accept(tooManyOperations());
      return;
    }
    long deadlineNanos = requests.nowNanos() + RequestDeadline.DEFAULT_NANOS;
    requests.read(
        new ReadRequest(new ReadRequest.Linearizable(), deadlineNanos),
        outcome -> {
          Refusal unconfirmed = outcome.refusal();
          if (unconfirmed != null) {
            refused.accept(unconfirmed);
          } else if (request.parts > maxParts(machine.limits())) {
            refused.accept(tooManyOperations());
          } else if (request.parts > maxPartsInHeap()) {
            refused.accept(NO_ROOM);
          } else {
            refused.accept(Refusal.notReady("its limits have only just changed"));
          }
        });
  }

  private Refusal tooManyOperations() {
    int limit = machine.limits().maxBatchOperations();
    return new Rejection(Rejection.Reason.TOO_MANY_OPERATIONS, limit).refusal();
  }

  private static long maxParts(KvLimits limits) {
    return (long) PARTS_PER_OPERATION * limits.maxBatchOperations() + SPARE_PARTS;
  }

  /** The default limit fits into any heap. */
  private long maxPartsInHeap() {
    long room = MemoryPlan.transaction(machine.onlineLimits().smallestHeap(), machine.heapBytes());
    return Math.max(maxParts(KvLimits.DEFAULTS), room / PART_BYTES);
  }

  /** Counts the parts up to the end of the message. Allocates nothing. */
  private static long count(CodedInputStream input, Descriptor type, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw new InvalidProtocolBufferException("messages are nested too deeply");
    }
    long parts = 0;
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      boolean hasLength = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      if (field != null && hasLength && field.getType() == FieldDescriptor.Type.MESSAGE) {
        int outerLimit = input.pushLimit(input.readRawVarint32());
        parts += 1 + count(input, field.getMessageType(), depth + 1);
        input.popLimit(outerLimit);
      } else if (field != null && hasLength && field.isPackable()) {
        // Each element has at least one byte.
        int length = input.readRawVarint32();
        input.skipRawBytes(length);
        parts += length;
      } else {
        input.skipField(tag);
        parts += field != null && field.isRepeated() ? 1 : 0;
      }
    }
    return parts;
  }
}
