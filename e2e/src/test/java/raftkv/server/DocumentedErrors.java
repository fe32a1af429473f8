package raftkv.server;

import static io.grpc.Status.Code.DATA_LOSS;
import static io.grpc.Status.Code.DEADLINE_EXCEEDED;
import static io.grpc.Status.Code.FAILED_PRECONDITION;
import static io.grpc.Status.Code.INVALID_ARGUMENT;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.grpc.Status.Code.OUT_OF_RANGE;
import static io.grpc.Status.Code.RESOURCE_EXHAUSTED;
import static io.grpc.Status.Code.UNAVAILABLE;
import static io.grpc.Status.Code.UNIMPLEMENTED;
import static io.grpc.Status.Code.UNKNOWN;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The errors that a client may get: those of docs/api.md, and those of etcd. */
final class DocumentedErrors {
  /** Reasons and codes in a line of the table. */
  private static final Pattern ROW =
      Pattern.compile("^\\| ([A-Z_]+(?:, [A-Z_]+)*) \\| ([^|]+) \\|");

  private static final Pattern NAME = Pattern.compile("[A-Z_]{3,}");

  /** Codes and texts of etcd's server, without "etcdserver: ". */
  private static final Map<String, Code> ETCD =
      Map.ofEntries(
          Map.entry("key is not provided", INVALID_ARGUMENT),
          Map.entry("value is provided", INVALID_ARGUMENT),
          Map.entry("lease is provided", INVALID_ARGUMENT),
          Map.entry("key not found", INVALID_ARGUMENT),
          Map.entry("too many operations in txn request", INVALID_ARGUMENT),
          Map.entry("duplicate key given in txn request", INVALID_ARGUMENT),
          Map.entry("invalid sort option", INVALID_ARGUMENT),
          Map.entry("request is too large", INVALID_ARGUMENT),
          Map.entry("mvcc: required revision has been compacted", OUT_OF_RANGE),
          Map.entry("mvcc: required revision is a future revision", OUT_OF_RANGE),
          Map.entry("mvcc: database space exceeded", RESOURCE_EXHAUSTED),
          Map.entry("requested lease not found", NOT_FOUND),
          Map.entry("lease already exists", FAILED_PRECONDITION),
          Map.entry("too large lease TTL", OUT_OF_RANGE),
          Map.entry("authentication is not enabled", FAILED_PRECONDITION),
          Map.entry("user name is empty", INVALID_ARGUMENT),
          Map.entry("role name is empty", INVALID_ARGUMENT),
          Map.entry("permission not given", INVALID_ARGUMENT),
          Map.entry("invalid auth management", INVALID_ARGUMENT),
          Map.entry("user name already exists", FAILED_PRECONDITION),
          Map.entry("role name already exists", FAILED_PRECONDITION),
          Map.entry("user name not found", FAILED_PRECONDITION),
          Map.entry("role name not found", FAILED_PRECONDITION),
          Map.entry("role is not granted to the user", FAILED_PRECONDITION),
          Map.entry("permission is not granted to the role", FAILED_PRECONDITION),
          Map.entry("root user does not exist", FAILED_PRECONDITION),
          Map.entry("too many requests", RESOURCE_EXHAUSTED),
          Map.entry("no leader", UNAVAILABLE),
          Map.entry("server is starting", UNAVAILABLE),
          Map.entry("leader changed", UNAVAILABLE),
          Map.entry("request timed out", UNAVAILABLE),
          Map.entry("corrupt cluster", DATA_LOSS),
          Map.entry("not capable", UNAVAILABLE),
          Map.entry("not leader", FAILED_PRECONDITION),
          Map.entry("given member URLs are invalid", INVALID_ARGUMENT),
          Map.entry("member not found", NOT_FOUND),
          Map.entry("can only promote a learner member", FAILED_PRECONDITION),
          Map.entry(
              "re-configuration failed due to not enough started members", FAILED_PRECONDITION),
          Map.entry("unhealthy cluster", UNAVAILABLE),
          Map.entry("bad leader transferee", FAILED_PRECONDITION));

  /** The errors that etcd's Lock and Election services report with the code UNKNOWN. */
  private static final Set<String> OF_LOCKS =
      Set.of(
          "election: no leader",
          "election: not leader",
          "mutex: session is expired",
          "\"leader\" field must be provided",
          "etcdserver: requested lease not found",
          "etcdserver: key is not provided");

  /** What docs/users.md and docs/limits.md do not allow, although etcd does. */
  private static final Pattern LIMITS_OF_USERS =
      Pattern.compile("; the limit |^hashedPassword must|^the new password|--cluster-secret");

  /** Methods of etcd that are not offered. */
  private static final Set<String> NOT_OFFERED = Set.of("Downgrade");

  /** The codes of each reason. */
  private final Map<String, Set<String>> reasons = new HashMap<>();

  /**
   * Reads the table of docs/api.md: a line may have several reasons, and a code for all or each.
   */
  DocumentedErrors() throws IOException {
    for (String line : Files.readAllLines(Path.of("..", "docs", "api.md"))) {
      Matcher cells = ROW.matcher(line);
      if (cells.find()) {
        Set<String> codes = names(cells.group(2));
        names(cells.group(1)).forEach(reason -> reasons.put(reason, codes));
      }
    }
  }

  private static Set<String> names(String cell) {
    return NAME.matcher(cell).results().map(MatchResult::group).collect(Collectors.toSet());
  }

  /** Returns what is wrong with an error of the service; null if it is documented. */
  @Nullable String faultOf(String service, String method, com.google.rpc.Status error) {
    Code code = io.grpc.Status.fromCodeValue(error.getCode()).getCode();
    ErrorInfo info = infoOf(error);
    if (info != null && info.getReason().equals("MALFORMED_MESSAGE")) {
      return code == INVALID_ARGUMENT ? null : "another code";
    }
    return service.startsWith("kv.v1.")
        ? faultOf(code, info)
        : faultOfEtcd(service, method, code, error.getMessage());
  }

  private @Nullable String faultOf(Code code, @Nullable ErrorInfo info) {
    if (info == null) {
      return "no reason";
    }
    if (code == UNKNOWN || code == Code.INTERNAL) {
      return "the outcome of a bad request is known";
    }
    Set<String> codes = reasons.getOrDefault(info.getReason(), Set.of(INVALID_ARGUMENT.name()));
    return codes.contains(code.name()) ? null : "docs/api.md says " + codes;
  }

  private static @Nullable String faultOfEtcd(
      String service, String method, Code code, String text) {
    if (code == UNIMPLEMENTED && NOT_OFFERED.contains(method)) {
      return null;
    }
    if (code == UNAVAILABLE && text.startsWith("this node cannot serve: ")) {
      return null;
    }
    if (code == UNIMPLEMENTED && text.startsWith("RangeStream sorts only by key")) {
      return null;
    }
    if (code == UNIMPLEMENTED && text.startsWith("alarms cannot be raised by request")) {
      return null;
    }
    if (code == INVALID_ARGUMENT && text.startsWith("unknown alarm action")) {
      return null;
    }
    // Generated requests can lower the quota until the store is full.
    if (code == FAILED_PRECONDITION && text.startsWith("the alarm NOSPACE is still active")) {
      return null;
    }
    if (service.endsWith("Auth") && LIMITS_OF_USERS.matcher(text).find()) {
      return null;
    }
    boolean ofLocks =
        (service.endsWith("Election") || service.endsWith("Lock"))
            && code == UNKNOWN
            && OF_LOCKS.contains(text);
    boolean known =
        text.startsWith("etcdserver: ")
            && code == ETCD.get(text.substring("etcdserver: ".length()));
    return known || ofLocks ? null : "etcd has no such error";
  }

  private static @Nullable ErrorInfo infoOf(com.google.rpc.Status error) {
    try {
      for (Any detail : error.getDetailsList()) {
        if (detail.is(ErrorInfo.class)) {
          return detail.unpack(ErrorInfo.class);
        }
      }
      return null;
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException(malformed);
    }
  }

  /** Whether the client gave up waiting, so that the server could not answer. */
  static boolean isOfTheClient(com.google.rpc.Status error) {
    return error.getCode() == DEADLINE_EXCEEDED.value() && error.getDetailsCount() == 0;
  }
}
