package raftkv.api;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import com.google.rpc.Status;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeHeader;

/**
 * Builds one error: code, sentence, details and trailers. An error stays below 1 KiB, because
 * trailers are limited.
 */
public final class ErrorStatus {
  static final String DOMAIN = "kv.v1";
  static final Metadata.Key<String> LEADER =
      Metadata.Key.of("kv-leader", Metadata.ASCII_STRING_MARSHALLER);
  static final Metadata.Key<String> PUSHBACK =
      Metadata.Key.of("grpc-retry-pushback-ms", Metadata.ASCII_STRING_MARSHALLER);

  private static final String CONFIGURATION_INDEX = "configuration_index";

  /** Enough for the reason and the next step of a refused membership change. */
  private static final int MAX_SENTENCE = 400;

  private static final int MAX_DETAIL = 200;
  private static final long SECOND = 1_000_000_000L;

  private final int code;
  private final String sentence;
  private final ErrorInfo.Builder info;
  private final Metadata trailers = new Metadata();
  private @Nullable RetryInfo retry;
  private @Nullable BadRequest badRequest;

  public ErrorStatus(io.grpc.Status.Code code, String reason, String sentence) {
    this.code = code.value();
    this.sentence = cut(sentence, MAX_SENTENCE);
    this.info = ErrorInfo.newBuilder().setDomain(DOMAIN).setReason(reason);
  }

  public ErrorStatus with(String key, String value) {
    info.putMetadata(key, cut(value, MAX_DETAIL));
    return this;
  }

  ErrorStatus with(String key, long value) {
    return with(key, Long.toString(value));
  }

  /** Adds this node and the leader it knows. Does nothing if the header is null. */
  ErrorStatus from(@Nullable NodeHeader header, Endpoints endpoints) {
    if (header == null) {
      return this;
    }
    with("node_id", header.node().value());
    with("term", header.term());
    // A refusal from the leader may name a newer configuration than this node knows.
    if (header.configurationIndex() > 0 && !info.containsMetadata(CONFIGURATION_INDEX)) {
      with(CONFIGURATION_INDEX, header.configurationIndex());
    }
    if (header.leader() != null) {
      with("leader_id", header.leader().value());
      String endpoint = endpoints.ofLeader(header);
      with("leader_endpoint", endpoint);
      trailers.put(LEADER, endpoint);
    }
    return this;
  }

  ErrorStatus retryAfter(long nanos) {
    retry =
        RetryInfo.newBuilder()
            .setRetryDelay(
                Duration.newBuilder().setSeconds(nanos / SECOND).setNanos((int) (nanos % SECOND)))
            .build();
    return this;
  }

  /** Like {@link #retryAfter}, and also sets the trailer that gRPC's retry policies read. */
  ErrorStatus pushback(long nanos) {
    trailers.put(PUSHBACK, Long.toString(nanos / 1_000_000));
    return retryAfter(nanos);
  }

  ErrorStatus field(String field) {
    badRequest =
        BadRequest.newBuilder()
            .addFieldViolations(
                BadRequest.FieldViolation.newBuilder()
                    .setField(field)
                    .setDescription(cut(sentence, MAX_DETAIL)))
            .build();
    return this;
  }

  public StatusRuntimeException build() {
    Status.Builder status =
        Status.newBuilder().setCode(code).setMessage(sentence).addDetails(Any.pack(info.build()));
    if (retry != null) {
      status.addDetails(Any.pack(retry));
    }
    if (badRequest != null) {
      status.addDetails(Any.pack(badRequest));
    }
    return StatusProto.toStatusRuntimeException(status.build(), trailers);
  }

  /** The reason that an error was built with, or else its code. */
  static String reasonOf(StatusRuntimeException error) {
    Status status = StatusProto.fromStatusAndTrailers(error.getStatus(), error.getTrailers());
    try {
      return status.getDetailsCount() == 0
          ? error.getStatus().getCode().name()
          : ErrorInfo.parseFrom(status.getDetails(0).getValue()).getReason();
    } catch (InvalidProtocolBufferException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static String cut(String text, int max) {
    return text.length() <= max ? text : text.substring(0, max) + "…";
  }
}
