package raftkv.cli.undo;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.LockKeys;
import raftkv.cli.load.LoadFile;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;

/**
 * The changes that turn the current state of some keys into a target state.
 *
 * <p>They are kept in a private temporary file, with their values. So the heap does not limit their
 * number, exactly what was shown is applied, and it does not matter if the target state is
 * compacted meanwhile, which the revert's own writes can cause. Failures of that file are {@link
 * UncheckedIOException}s.
 */
public final class RevertPlan implements AutoCloseable {
  private static final int PAGE_SIZE = 1_000;
  private static final int BUFFER_BYTES = 64 << 10;

  private final Path directory;
  private final FileChannel file;
  private final DataOutputStream out;
  private final boolean keepsCurrentValues;
  private final long[] counts = new long[Action.values().length];
  private long requestBytes;
  private boolean replacesLeased;
  private boolean deletes = true;
  private boolean comparesTypes = true;
  private boolean maySplit = true;
  private @Nullable RangeGuard rangeGuard;
  private TxnLimits limits = TxnLimits.DEFAULT;
  private long currentKeys;
  private boolean mustSplit;
  private boolean keepsUnleasedValue;
  private @Nullable String blockedKey;

  /** What happens to a key. */
  public enum Action {
    CREATE,
    UPDATE,
    DELETE,
    /** It has or had a lease: a dead lock must not return, nor a live one be taken away. */
    SKIP
  }

  /**
   * The change of one key.
   *
   * @param modIndex the key's when the plan was made; 0 if it did not exist
   * @param current null if the key did not exist, or current values are not kept
   * @param target null if the key does not exist in the target state
   * @param isRequired whether the target state is not reached without it. A skipped change is, if
   *     the target has the key without a lease
   */
  public record Change(
      Action action,
      String key,
      long modIndex,
      @Nullable KvValue current,
      @Nullable KvValue target,
      boolean isRequired) {}

  /** The entries of a state, in the order of their keys' bytes. */
  public interface State {
    /** Returns the next entry, or null after the last one. */
    @Nullable KvEntry next() throws IOException;
  }

  /**
   * Creates an empty plan.
   *
   * @param directory for the temporary file
   * @param keepsCurrentValues whether they are needed, for a diff
   */
  public RevertPlan(Path directory, boolean keepsCurrentValues) {
    this.directory = directory;
    this.keepsCurrentValues = keepsCurrentValues;
    try {
      // On Unix this unlinks the file at once, so that not even a killed process leaves it behind.
      file =
          FileChannel.open(
              Files.createTempFile(directory, "kv-revert-", null),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out =
        new DataOutputStream(
            new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES));
  }

  /** Lets a value without a lease replace any but a lock's. Called before {@link #compare}. */
  public void replaceLeasedKeys() {
    replacesLeased = true;
  }

  /** Keeps the keys that the target lacks. Called before {@link #compare}. */
  public void keepOtherKeys() {
    deletes = false;
  }

  /** Takes text and bytes for equal, as a file does. Called before {@link #compare}. */
  public void ignoreTypes() {
    comparesTypes = false;
  }

  /** Adds a {@link RangeGuard} for the current state's index. Called before {@link #compare}. */
  public void guardPrefix(String prefix, long index) {
    rangeGuard = new RangeGuard(prefix, index);
  }

  @Nullable RangeGuard rangeGuard() {
    return rangeGuard;
  }

  /** Lets an atomic plan fail on a full store, instead of writing its deletes first. */
  public void neverSplit() {
    maySplit = false;
  }

  /** Writes the deletes first, in transactions of their own, as a full store requires. */
  public void alwaysSplit() {
    mustSplit = true;
  }

  boolean maySplit() {
    return maySplit;
  }

  /** Returns the cluster's state after an index, which is read one page at a time. */
  public static State stateAt(KvClient client, KeyRange keys, long index) {
    return new State() {
      private @Nullable PageRequest request = PageRequest.of(keys).withSize(PAGE_SIZE);
      private Iterator<KvEntry> entries = Collections.emptyIterator();

      @Override
      public @Nullable KvEntry next() {
        while (!entries.hasNext() && request != null) {
          ListPage page = client.list(request, ReadMode.LINEARIZABLE.at(index));
          entries = page.entries().iterator();
          request = page.nextPageToken().isEmpty() ? null : request.after(page);
        }
        return entries.hasNext() ? entries.next() : null;
      }
    };
  }

  /**
   * Fills the plan. The current state must be that of a single index, or a concurrent write would
   * become part of what is reverted.
   *
   * @param progress receives the number of entries read from both states
   */
  public void compare(State current, State target, LongConsumer progress) throws IOException {
    KvEntry wanted = target.next();
    KvEntry found = current.next();
    for (long read = 0; found != null || wanted != null; progress.accept(read)) {
      int order = order(found, wanted);
      add(order <= 0 ? found : null, order >= 0 ? wanted : null);
      found = order <= 0 ? current.next() : found;
      wanted = order >= 0 ? target.next() : wanted;
      read += order == 0 ? 2 : 1;
    }
  }

  private static int order(@Nullable KvEntry one, @Nullable KvEntry other) {
    if (one == null || other == null) {
      return one == null ? 1 : -1;
    }
    return Arrays.compareUnsigned(Keys.toBytes(one.key()), Keys.toBytes(other.key()));
  }

  private void add(@Nullable KvEntry found, @Nullable KvEntry wanted) {
    currentKeys += found == null ? 0 : 1;
    if (found != null && wanted != null) {
      if (!isSame(found.value(), wanted.value()) || found.leaseId() != wanted.leaseId()) {
        boolean isHeld = found.leaseId() != 0 && (!replacesLeased || LockKeys.isLockKey(found));
        Action action = isHeld || wanted.leaseId() != 0 ? Action.SKIP : Action.UPDATE;
        add(action, found.key(), found, wanted);
      } else if (rangeGuard != null) {
        rangeGuard.addUnchanged(found);
      }
    } else if (found != null && deletes) {
      add(found.leaseId() != 0 ? Action.SKIP : Action.DELETE, found.key(), found, null);
    } else if (wanted != null) {
      add(wanted.leaseId() != 0 ? Action.SKIP : Action.CREATE, wanted.key(), null, wanted);
    }
  }

  private boolean isSame(KvValue one, KvValue other) {
    return comparesTypes ? one.equals(other) : Arrays.equals(one.toBytes(), other.toBytes());
  }

  private void add(Action action, String key, @Nullable KvEntry found, @Nullable KvEntry wanted) {
    KvValue target = wanted == null ? null : wanted.value();
    boolean isBlocked = action == Action.SKIP && wanted != null && wanted.leaseId() == 0;
    keepsUnleasedValue |= action == Action.SKIP && found != null && found.leaseId() == 0;
    blockedKey = isBlocked && blockedKey == null ? key : blockedKey;
    counts[action.ordinal()]++;
    if (action != Action.SKIP) {
      requestBytes += TxnLimits.guardedBytes(key, target);
      if (rangeGuard != null) {
        rangeGuard.addWrite(key, target);
      }
    }
    try {
      out.writeByte(action.ordinal());
      writeBytes(Keys.toBytes(key));
      out.writeLong(found == null ? 0 : found.modIndex());
      writeValue(found == null || !keepsCurrentValues ? null : found.value());
      writeValue(target);
      out.writeBoolean(action != Action.SKIP || isBlocked);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void writeValue(@Nullable KvValue value) throws IOException {
    out.writeBoolean(value != null);
    if (value != null) {
      out.writeBoolean(value instanceof KvValue.Text);
      writeBytes(value.toBytes());
    }
  }

  private void writeBytes(byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  /** Passes on all changes, in the order of their keys. */
  public void forEach(Consumer<Change> receiver) {
    try {
      out.flush();
      DataInputStream in =
          new DataInputStream(
              new BufferedInputStream(Channels.newInputStream(file.position(0)), BUFFER_BYTES));
      for (long left = writes() + count(Action.SKIP); left > 0; left--) {
        Action action = Action.values()[in.readByte()];
        String key = Keys.of(in.readNBytes(in.readInt()));
        receiver.accept(
            new Change(action, key, in.readLong(), readValue(in), readValue(in), in.readBoolean()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Passes on each key that keeps a state from being the expected one, by this plan's rules. */
  void forEachDifference(State found, State expected, Consumer<String> receiver)
      throws IOException {
    try (RevertPlan rest = new RevertPlan(directory, false)) {
      rest.deletes = deletes;
      rest.comparesTypes = comparesTypes;
      rest.compare(found, expected, read -> {});
      rest.forEachRequired(change -> receiver.accept(change.key()));
    }
  }

  private void forEachRequired(Consumer<Change> receiver) {
    forEach(change -> {
      if (change.isRequired()) {
        receiver.accept(change);
      }
    });
  }

  /** Whether another plan for the same target changes the same versions, in the same way. */
  public boolean isSameAs(RevertPlan other) {
    return isAtomic() == other.isAtomic() && Arrays.equals(digest(), other.digest());
  }

  private byte[] digest() {
    MessageDigest digest = LoadFile.sha256();
    forEachRequired(
        change -> digest.update(Keys.toBytes(change.key() + '\0' + change.modIndex() + '\0')));
    return digest.digest();
  }

  private static @Nullable KvValue readValue(DataInputStream in) throws IOException {
    if (!in.readBoolean()) {
      return null;
    }
    boolean isText = in.readBoolean();
    byte[] bytes = in.readNBytes(in.readInt());
    return isText ? KvValue.of(new String(bytes, StandardCharsets.UTF_8)) : KvValue.of(bytes);
  }

  public long count(Action action) {
    return counts[action.ordinal()];
  }

  /** The number of keys to create, update or delete. */
  public long writes() {
    return count(Action.CREATE) + count(Action.UPDATE) + count(Action.DELETE);
  }

  /** The first key of the target that a lease keeps from being written, or null. */
  @Nullable String blockedKey() {
    return blockedKey;
  }

  /** Whether a key is skipped that has no lease now, or should have none. */
  public boolean skipsPermanentKey() {
    return blockedKey != null || keepsUnleasedValue;
  }

  /** Asks the cluster for its limits, if they matter. Called after {@link #compare}. */
  public void readLimits(KvClient client) {
    if (!isAtomic()) {
      limits = TxnLimits.of(Futures.on(client.cluster().limits()).getLimits());
    }
  }

  /** Returns the limit that one transaction of all writes would exceed, or null. */
  public @Nullable String exceededLimit() {
    if (rangeGuard == null) {
      // Each key is compared, and then deleted or read.
      return limits.exceeded(writes(), requestBytes, 2 * writes());
    }
    return writes() == 0
        ? null
        : rangeGuard.exceeded(limits, writes(), currentKeys + count(Action.DELETE));
  }

  /** Whether all writes fit one transaction. */
  public boolean isAtomic() {
    return !mustSplit && exceededLimit() == null;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
