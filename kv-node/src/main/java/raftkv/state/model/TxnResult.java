package raftkv.state.model;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of an operation of a transaction. Format: one byte for the kind, then the fields. */
public sealed interface TxnResult {
  void writeTo(ByteWriter writer);

  static TxnResult read(ByteReader reader) {
    int kind = reader.oneByte();
    return switch (kind) {
      case Stored.KIND ->
          new Stored(
              reader.eightBytes(),
              reader.eightBytes(),
              reader.eightBytes(),
              reader.flag("previous") ? KvEntry.read(reader) : null);
      case Removed.KIND -> new Removed(reader.eightBytes(), entries(reader));
      case Found.KIND ->
          new Found(new RangeResult(entries(reader), reader.eightBytes(), reader.flag("more")));
      case Branch.KIND -> Branch.read(reader);
      default -> throw MalformedInput.newer("kind of result", kind, Branch.KIND);
    };
  }

  private static List<KvEntry> entries(ByteReader reader) {
    List<KvEntry> entries = new ArrayList<>();
    for (int left = reader.count(); left > 0; left--) {
      entries.add(KvEntry.read(reader));
    }
    return entries;
  }

  private static void write(List<KvEntry> entries, ByteWriter writer) {
    writer.fourBytes(entries.size());
    entries.forEach(entry -> entry.writeTo(writer));
  }

  /**
   * A value was stored.
   *
   * @param lease the lease that the key has now, or {@link KvEntry#NO_LEASE}
   * @param previous the entry before, if it was asked for and existed
   */
  record Stored(long createIndex, long version, long lease, @Nullable KvEntry previous)
      implements TxnResult {
    private static final int KIND = 1;

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND).eightBytes(createIndex).eightBytes(version).eightBytes(lease);
      writer.oneByte(previous == null ? 0 : 1);
      if (previous != null) {
        previous.writeTo(writer);
      }
    }
  }

  /**
   * Keys were deleted.
   *
   * @param previous the deleted entries in key order, if they were asked for
   */
  record Removed(long count, List<KvEntry> previous) implements TxnResult {
    private static final int KIND = 2;

    /** Copies the list. */
    public Removed {
      previous = List.copyOf(previous);
    }

    @Override
    public void writeTo(ByteWriter writer) {
      write(previous, writer.oneByte(KIND).eightBytes(count));
    }
  }

  /** A range was read. */
  record Found(RangeResult range) implements TxnResult {
    private static final int KIND = 3;

    @Override
    public void writeTo(ByteWriter writer) {
      write(range.entries(), writer.oneByte(KIND));
      writer.eightBytes(range.count()).oneByte(range.hasMore() ? 1 : 0);
    }
  }

  /**
   * A branch was performed.
   *
   * @param succeeded whether the conditions held
   */
  record Branch(boolean succeeded, List<TxnResult> results) implements TxnResult {
    private static final int KIND = 4;

    /** Copies the list. */
    public Branch {
      results = List.copyOf(results);
    }

    static Branch read(ByteReader reader) {
      reader.enter(TxnBranches.MAX_DEPTH + 1);
      boolean succeeded = reader.flag("succeeded");
      List<TxnResult> results = new ArrayList<>();
      for (int left = reader.count(); left > 0; left--) {
        results.add(TxnResult.read(reader));
      }
      reader.leave();
      return new Branch(succeeded, results);
    }

    @Override
    public void writeTo(ByteWriter writer) {
      writer.oneByte(KIND);
      writeFields(writer);
    }

    /**
     * All entries in the results, including nested ones. It is a view, because a range may have
     * millions, and one without values creates each entry only when it is read.
     */
    public List<KvEntry> entries() {
      List<List<KvEntry>> parts = new ArrayList<>();
      addParts(parts);
      return parts.size() == 1 ? parts.get(0) : new JoinedEntries(parts);
    }

    private void addParts(List<List<KvEntry>> parts) {
      for (TxnResult result : results) {
        switch (result) {
          case Stored stored when stored.previous() != null ->
              parts.add(List.of(stored.previous()));
          case Removed removed when !removed.previous().isEmpty() -> parts.add(removed.previous());
          case Found found when !found.range().entries().isEmpty() ->
              parts.add(found.range().entries());
          case Branch nested -> nested.addParts(parts);
          case Stored _, Removed _, Found _ -> {}
        }
      }
    }

    /** Several lists, none of them empty, as one. */
    private static final class JoinedEntries extends AbstractList<KvEntry> {
      private final List<List<KvEntry>> parts;

      /** The position of each part's first entry, and then the size. */
      private final int[] starts;

      JoinedEntries(List<List<KvEntry>> parts) {
        this.parts = parts;
        this.starts = new int[parts.size() + 1];
        for (int i = 0; i < parts.size(); i++) {
          starts[i + 1] = starts[i] + parts.get(i).size();
        }
      }

      @Override
      public KvEntry get(int index) {
        int found = Arrays.binarySearch(starts, index);
        int part = found >= 0 ? found : -found - 2;
        return parts.get(part).get(index - starts[part]);
      }

      @Override
      public int size() {
        return starts[parts.size()];
      }
    }

    /** Writes the fields after the kind. */
    void writeFields(ByteWriter writer) {
      writer.oneByte(succeeded ? 1 : 0).fourBytes(results.size());
      results.forEach(result -> result.writeTo(writer));
    }
  }
}
