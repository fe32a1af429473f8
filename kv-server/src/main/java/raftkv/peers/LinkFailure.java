package raftkv.peers;

import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.raft.NodeId;

/** Describes in a word or two why a link failed, for the operator. */
final class LinkFailure {
  /** How HTTP/2 reports a TLS alert in place of its first frame. */
  private static final Pattern TLS_ALERT = Pattern.compile("not SETTINGS.*: 1503");

  /** How the refusal of a copy begins. Its receiver recognizes it by this text. */
  static final String COPY = "two processes run on copies of one data directory";

  private LinkFailure() {}

  /** The state of a link that one side has refused; null for any other failure. */
  static @Nullable String refusal(Status status) {
    return switch (status.getCode()) {
      case FAILED_PRECONDITION -> "refused: does not fit";
      case PERMISSION_DENIED -> "refused: not authenticated";
      default -> null;
    };
  }

  /** The subject of the warning about a refusal. Either side may have denied permission. */
  static String subject(Status refusal, NodeId peer) {
    boolean isByPeer = refusal.getCode() == Status.Code.FAILED_PRECONDITION;
    return (isByPeer ? "refused by node " : "no link to node ") + peer;
  }

  static String words(Status status) {
    for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
      String words = words(cause);
      if (words != null) {
        return words;
      }
    }
    String description = status.getDescription();
    if (description != null && description.contains("Unable to resolve host")) {
      return "unknown host";
    }
    if (description == null
        || description.contains("Network closed")
        || description.contains("RST_STREAM")) {
      return "closed";
    }
    // More lines are for developers of the transport.
    return description.lines().findFirst().orElse("closed").toLowerCase(Locale.ROOT);
  }

  /** Goes by the type, because the system's messages are in the language of the process. */
  private static @Nullable String words(Throwable cause) {
    if (cause instanceof UnknownHostException) {
      return "unknown host";
    }
    if (cause instanceof SocketTimeoutException || cause.getClass().getName().contains("Timeout")) {
      return "no answer";
    }
    if (cause instanceof ConnectException) {
      return Causes.message(cause).contains("timed out") ? "no answer" : "refused";
    }
    if (cause instanceof SSLException) {
      return "TLS: " + Causes.rootMessage(cause);
    }
    String message = cause.getMessage();
    if (message != null && TLS_ALERT.matcher(message).find()) {
      return "TLS: the peer requires it";
    }
    if (cause instanceof SocketException) {
      // Also thrown by a connect, as for a missing route. Java itself words a reset, in English.
      return message != null && message.contains("reset") ? "closed" : null;
    }
    return cause instanceof IOException && cause.getCause() == null ? "closed" : null;
  }
}
