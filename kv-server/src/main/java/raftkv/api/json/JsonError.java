package raftkv.api.json;

import com.google.gson.JsonObject;
import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.protobuf.StatusProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.Content;
import raftkv.net.http.Exchange;
import raftkv.net.http.Head;

/**
 * An error in JSON. It has the fields of several etcd versions, because clients differ in which
 * they read.
 *
 * @param info what kv.v1 adds; null for etcd's paths
 */
record JsonError(int httpStatus, Status.Code code, String text, @Nullable ErrorInfo info) {

  static final String JSON = "application/json";

  /** The error with which a call has ended. */
  static JsonError of(Status status, Metadata trailers, boolean detailed) {
    Status.Code code = status.getCode();
    String text = Objects.requireNonNullElse(status.getDescription(), code.name());
    return new JsonError(httpStatus(code), code, text, detailed ? infoOf(status, trailers) : null);
  }

  /** The error of a request that has not reached a handler. */
  static JsonError rejection(int httpStatus, String text) {
    return switch (httpStatus) {
      case 403 -> rejection(httpStatus, Status.Code.PERMISSION_DENIED, "NOT_PERMITTED", text);
      case 404 -> rejection(httpStatus, Status.Code.NOT_FOUND, "METHOD_UNKNOWN", text);
      case 405 -> rejection(httpStatus, Status.Code.UNIMPLEMENTED, "METHOD_UNKNOWN", text);
      case 408 -> rejection(httpStatus, Status.Code.DEADLINE_EXCEEDED, "TIMEOUT", text);
      case 413, 414, 431 ->
          rejection(httpStatus, Status.Code.RESOURCE_EXHAUSTED, "MESSAGE_TOO_LARGE", text);
      case 429 -> rejection(httpStatus, Status.Code.RESOURCE_EXHAUSTED, "OVERLOADED", text);
      default -> rejection(httpStatus, Status.Code.INVALID_ARGUMENT, "MALFORMED_MESSAGE", text);
    };
  }

  private static JsonError rejection(int httpStatus, Status.Code code, String reason, String text) {
    return new JsonError(httpStatus, code, text, info(reason, "NOT_APPLIED"));
  }

  private static ErrorInfo info(String reason, String outcome) {
    return ErrorInfo.newBuilder().setReason(reason).putMetadata("outcome", outcome).build();
  }

  private static ErrorInfo infoOf(Status status, Metadata trailers) {
    for (Any detail : StatusProto.fromStatusAndTrailers(status, trailers).getDetailsList()) {
      if (detail.is(ErrorInfo.class)) {
        try {
          return detail.unpack(ErrorInfo.class);
        } catch (InvalidProtocolBufferException impossible) {
          throw new IllegalStateException("this node has packed the details", impossible);
        }
      }
    }
    return info("OUTCOME_UNKNOWN", "UNKNOWN");
  }

  private static int httpStatus(Status.Code code) {
    return switch (code) {
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case CANCELLED -> 408;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case OK, UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }

  /** Sends the error as the whole response. */
  void send(Exchange exchange, String... headers) {
    JsonObject error = new JsonObject();
    error.addProperty("error", text);
    exchange.respond(head(headers), Content.of(fill(error) + "\n"));
  }

  /** The head of the response. HTTP requires a 401 to name an authentication scheme. */
  Head head(String... headers) {
    List<String> lines = new ArrayList<>(List.of(headers));
    if (httpStatus == 401) {
      lines.add("WWW-Authenticate: Bearer");
    }
    return new Head(httpStatus, JSON, lines);
  }

  /** The last line of a stream. Patroni reads {@code grpc_code}, APISIX the two HTTP fields. */
  Content asLine() {
    JsonObject error = fill(new JsonObject());
    error.addProperty("grpc_code", code.value());
    error.addProperty("http_code", httpStatus);
    error.addProperty("http_status", HttpResponseStatus.valueOf(httpStatus).reasonPhrase());
    return Content.of("{\"error\":" + error + "}\n");
  }

  private JsonObject fill(JsonObject error) {
    error.addProperty("code", code.value());
    error.addProperty("message", text);
    if (info != null) {
      error.addProperty("reason", info.getReason());
      info.getMetadataMap()
          .forEach(
              (key, value) -> error.addProperty(error.has(key) ? "detail_" + key : key, value));
    }
    return error;
  }
}
