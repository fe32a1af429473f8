package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates between the names in a program and the keys and numbers of one run on one server.
 * Owned by the thread of the run.
 */
final class Dictionary {
  /** Distinguishes runs, also those of earlier processes on the same server. */
  private static final AtomicLong NEXT_RUN = new AtomicLong(System.currentTimeMillis() << 12);

  private static final int LEASES_PER_RUN = 16;

  /** The key of a candidate or lock holder ends with its lease, such as {@code e/lease2}. */
  private static final Pattern KEY_WITH_LEASE_NAME = Pattern.compile("(\\w+/)lease(\\d)");

  private static final Pattern KEY_WITH_LEASE_ID = Pattern.compile("(\\w+/)(\\p{XDigit}{1,15})");

  private final long run = NEXT_RUN.getAndIncrement();
  private final boolean isAlone;
  private final ByteString prefix;
  private final NavigableMap<Integer, Long> revisionOfStep = new TreeMap<>();
  private final NavigableMap<Long, Integer> stepOfRevision = new TreeMap<>();
  private final Map<Long, Long> numberOfName = new HashMap<>();
  private final Map<Long, Long> nameOfNumber = new HashMap<>();

  Dictionary(boolean isAlone) {
    this.isAlone = isAlone;
    this.prefix =
        isAlone ? ByteString.EMPTY : ByteString.copyFromUtf8(Long.toString(run, 36) + "/");
  }

  /** The prefix of all keys; empty if the program runs alone. */
  ByteString prefix() {
    return prefix;
  }

  /** Notes the revision in the header of the answer to a step. */
  void sawRevision(int step, long revision) {
    stepOfRevision.putIfAbsent(revision, step);
  }

  /**
   * Notes the revision of a write. Requests can only name these: between two of them other programs
   * write, so the revision of a read is not the same distance away from them on each server.
   */
  void sawWrite(int step, long revision) {
    revisionOfStep.put(step, revision);
    sawRevision(step, revision);
  }

  /** Notes the number that the server chose for a lease or a watch. */
  void sawNumber(Name kind, int step, long number) {
    numberOfName.put(kind.of(step), number);
    nameOfNumber.put(number, kind.of(step));
  }

  /** Returns the request as this server has to get it. */
  Message toServer(Message request) {
    return Messages.rewrite(
        request,
        (field, value) -> {
          if (isKey(field)) {
            ByteString key = (ByteString) value;
            return key.isEmpty() ? key : prefix.concat(withLeaseId(key));
          } else if (value instanceof ByteString bytes) {
            return LargeValues.expand(bytes);
          }
          return value instanceof Long number ? numberOf(field, number) : value;
        });
  }

  private long numberOf(FieldDescriptor field, long value) {
    Name kind = Name.kindOf(value);
    if (kind == null) {
      return value;
    }
    int step = Name.stepOf(value);
    return switch (kind) {
      case REVISION -> {
        Map.Entry<Integer, Long> write = lastWrite(step);
        // The change at r0 is not the program's.
        boolean isBefore = write.getKey() == 0 && field.getName().equals("start_revision");
        yield write.getValue() + (isBefore ? 1 : 0);
      }
      case LATER_REVISION -> lastWrite(step).getValue() + 1;
      case CHOSEN_LEASE -> leaseOf(step);
      case GRANTED_LEASE, WATCH -> numberOfName.getOrDefault(value, leaseOf(LEASES_PER_RUN - 1));
    };
  }

  /** The step and its revision, or those of the last one before it that wrote something. */
  private Map.Entry<Integer, Long> lastWrite(int step) {
    return revisionOfStep.floorEntry(step);
  }

  private long leaseOf(int number) {
    long lease = run * LEASES_PER_RUN + number;
    nameOfNumber.putIfAbsent(lease, Name.CHOSEN_LEASE.of(number));
    return lease;
  }

  /** Returns an answer with names, and without what says nothing about the program. */
  Message toNames(Message answer) {
    return Messages.rewrite(answer, this::nameOf);
  }

  private @Nullable Object nameOf(FieldDescriptor field, Object value) {
    if (isKey(field)) {
      return withLeaseName(withoutPrefix((ByteString) value));
    }
    return switch (field.getName()) {
      case "header" -> isAlone ? value : null;
      case "cluster_id", "member_id", "raft_term" -> null;
      case "value" -> LargeValues.abbreviate((ByteString) value);
      case "rev", "revision", "create_revision", "mod_revision", "compact_revision" ->
          nameOfRevision((long) value);
      case "lease", "ID" -> nameOfNumber.getOrDefault((long) value, (long) value);
      // Which id the server chose says nothing.
      case "watch_id" -> nameOfNumber.containsKey((long) value) ? null : value;
      default -> value;
    };
  }

  private static boolean isKey(FieldDescriptor field) {
    return switch (field.getName()) {
      case "key", "keys", "range_end" ->
          field.getJavaType() == FieldDescriptor.JavaType.BYTE_STRING;
      default -> false;
    };
  }

  private ByteString withLeaseId(ByteString key) {
    Matcher found = KEY_WITH_LEASE_NAME.matcher(key.toStringUtf8());
    if (!found.matches()) {
      return key;
    }
    long lease = leaseOf(Integer.parseInt(found.group(2)));
    return ByteString.copyFromUtf8(found.group(1) + Long.toHexString(lease));
  }

  private ByteString withLeaseName(ByteString key) {
    Matcher found = KEY_WITH_LEASE_ID.matcher(key.toStringUtf8());
    Long name = found.matches() ? nameOfNumber.get(Long.parseLong(found.group(2), 16)) : null;
    return name == null
        ? key
        : ByteString.copyFromUtf8(found.group(1) + Name.show(name.toString()));
  }

  private ByteString withoutPrefix(ByteString key) {
    return key.startsWith(prefix)
        ? key.substring(prefix.size())
        : ByteString.copyFromUtf8("another program's ").concat(key);
  }

  private long nameOfRevision(long revision) {
    Map.Entry<Long, Integer> known = stepOfRevision.floorEntry(revision);
    if (revision <= 0 || known == null) {
      return revision;
    }
    Name kind = known.getKey() == revision ? Name.REVISION : Name.LATER_REVISION;
    return kind.of(known.getValue());
  }
}
