package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a restore has read. It is one line of the receipt, with which a repeated command compares
 * its source.
 *
 * @param cluster a digest of the source's cluster id, which an etcd snapshot lacks
 * @param state a digest of the restored position and its contents
 */
record Origin(String cluster, long endIndex, String state, LastWrite lastWrite) {
  private static final Pattern LINE =
      Pattern.compile("(\\w+) (\\d{1,18}) (\\w+) (-?\\d{1,18}) (-?\\d{1,18})");

  /** Called before the source's machine gets the new cluster's state. */
  static Origin of(RestoreSource source, Path path) throws IOException {
    return new Origin(
        RestoredIdentities.digestOf(String.valueOf(source.machine().clusterId())),
        source.endIndex(),
        RestoredIdentities.digestOf(source.last() + " " + source.hash()),
        source.lastWrite(path));
  }

  /** Returns null for anything but a {@link #line}. */
  static @Nullable Origin parse(String line) {
    Matcher fields = LINE.matcher(line);
    if (!fields.matches()) {
      return null;
    }
    LastWrite write =
        new LastWrite(Long.parseLong(fields.group(4)), Long.parseLong(fields.group(5)));
    return new Origin(fields.group(1), Long.parseLong(fields.group(2)), fields.group(3), write);
  }

  String line() {
    return cluster
        + " "
        + endIndex
        + " "
        + state
        + " "
        + lastWrite.earliestMillis()
        + " "
        + lastWrite.latestMillis();
  }

  /** Ignores the time, which changes when a file is copied. */
  boolean hasSameData(Origin other) {
    return cluster.equals(other.cluster) && endIndex == other.endIndex && state.equals(other.state);
  }

  boolean endsBefore(Origin other) {
    return cluster.equals(other.cluster) && endIndex < other.endIndex;
  }
}
