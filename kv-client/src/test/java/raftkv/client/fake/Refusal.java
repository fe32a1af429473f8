package raftkv.client.fake;

import com.google.protobuf.Any;
import com.google.protobuf.Duration;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import com.google.rpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

/** An error with the details that the API documents. */
public final class Refusal {
  private final Code code;
  private final ErrorInfo.Builder info;
  private final Status.Builder status;

  private Refusal(Code code, String reason) {
    this.code = code;
    this.info = ErrorInfo.newBuilder().setDomain("kv.v1").setReason(reason);
    this.status = Status.newBuilder().setMessage("told to answer " + reason);
  }

  /** Creates the refusal of a write, with its outcome. */
  public static Refusal of(Code code, String reason, String outcome) {
    return new Refusal(code, reason).with("outcome", outcome);
  }

  /** Creates the refusal of a request that is not a write, so it has no outcome. */
  public static Refusal of(Code code, String reason) {
    return new Refusal(code, reason);
  }

  /** Sets the message. */
  public Refusal saying(String message) {
    status.setMessage(message);
    return this;
  }

  /** Adds a metadata entry. */
  public Refusal with(String name, Object value) {
    info.putMetadata(name, String.valueOf(value));
    return this;
  }

  /** Asks the client to wait before it retries. */
  public Refusal retryAfterMillis(int millis) {
    RetryInfo retry =
        RetryInfo.newBuilder()
            .setRetryDelay(
                Duration.newBuilder()
                    .setSeconds(millis / 1_000)
                    .setNanos(millis % 1_000 * 1_000_000))
            .build();
    status.addDetails(Any.pack(retry));
    return this;
  }

  /** Names an invalid field of the request. */
  public Refusal badField(String field) {
    BadRequest bad =
        BadRequest.newBuilder()
            .addFieldViolations(BadRequest.FieldViolation.newBuilder().setField(field))
            .build();
    status.addDetails(Any.pack(bad));
    return this;
  }

  /** Returns the exception with which a node sends this error. */
  public StatusRuntimeException exception() {
    return StatusProto.toStatusRuntimeException(
        status.clone().setCode(code.value()).addDetails(0, Any.pack(info.build())).build());
  }
}
