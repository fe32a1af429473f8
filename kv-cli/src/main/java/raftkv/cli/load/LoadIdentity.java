package raftkv.cli.load;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;

/**
 * The session in which a file is loaded. A later load with the same identity continues an
 * interrupted one.
 *
 * <p>A generated client id contains all that the later load needs: {@code
 * load-START-RANDOM-DIGEST}, with the session's start and the beginning of the file's digest.
 *
 * @param sessionStart the session's start; null if the user gave a client id without one
 * @param isFresh whether the client id is new, so that no entry was stored with it before
 */
record LoadIdentity(String clientId, @Nullable Long sessionStart, boolean isFresh) {
  private static final Pattern GENERATED =
      Pattern.compile("load-(\\d{1,18})-[0-9a-f]{8}-([0-9a-f]{16})");
  private static final int DIGEST_DIGITS = 16;
  private static final int RANDOM_BYTES = 4;

  /** Creates the identity of a new load. The index was just applied by a node. */
  static LoadIdentity fresh(long appliedIndex, String digest) {
    byte[] random = new byte[RANDOM_BYTES];
    new SecureRandom().nextBytes(random);
    String id =
        "load-"
            + appliedIndex
            + "-"
            + HexFormat.of().formatHex(random)
            + "-"
            + digest.substring(0, DIGEST_DIGITS);
    return new LoadIdentity(id, appliedIndex, true);
  }

  /**
   * Creates the identity that the user gave.
   *
   * @throws UsageError if the id belongs to another file or another start
   */
  static LoadIdentity given(
      String clientId, @Nullable Long sessionStart, LoadFile.Facts facts, String file) {
    Matcher generated = GENERATED.matcher(clientId);
    if (!generated.matches()) {
      return new LoadIdentity(clientId, sessionStart, false);
    }
    long start = Long.parseLong(generated.group(1));
    if (sessionStart != null && sessionStart != start) {
      throw new UsageError("this --client-id includes its session start: omit --session-start");
    }
    if (!facts.digest().startsWith(generated.group(2))) {
      throw new UsageError(
          file
              + " is not what was loaded under "
              + clientId
              + ": its contents, --add-prefix, --raw or --format differ");
    }
    return new LoadIdentity(clientId, start, false);
  }
}
