package raftkv.ports;

/**
 * The levels of the replicated state, and what each allows (ADR 46). A level has the capabilities
 * of all lower ones. Files and messages carry its number.
 */
public enum FormatLevel {
  /** Level 1: keys, values and sessions. */
  BASIC,

  /** Level 2 adds history, transactions, leases and watches. */
  HISTORY,

  /** Level 3 keeps the log and large values on disk, and adds users and membership changes. */
  ON_DISK,

  /** Level 4 lets an operator allow transactions of more than 128 operations. */
  LARGE_TXNS,

  /** Level 5 replicates margins and budgets that were fixed, or each node's own. */
  MARGINS,

  /** Level 6 lets a follower commit before its leader. It changes no command and no file. */
  OFFERS,

  /** Level 7 remembers the client ids of evicted sessions. */
  EVICTED_IDS,

  /** Level 8 also remembers those of 32 hex digits. */
  HEX_IDS;

  /** The newest level that this release knows. */
  public static final FormatLevel NEWEST = HEX_IDS;

  /**
   * The oldest level at which a node serves clients, and which its peers must support. It is the
   * newest level of release 1.7.0. A leader raises an older state at once.
   */
  public static final FormatLevel SERVED = HEX_IDS;

  private static final FormatLevel[] BY_NUMBER = values();

  /**
   * The capabilities of a level. A peer may name a newer level than {@link #NEWEST}, which has all
   * of them, or 0 for an unknown one, which has none. A reader of data must therefore check the
   * number first, and must not store or send the result in its place.
   */
  public static FormatLevel of(int number) {
    return BY_NUMBER[Math.clamp(number, 1, BY_NUMBER.length) - 1];
  }

  @SuppressWarnings("EnumOrdinal") // levels are only ever appended
  public int number() {
    return ordinal() + 1;
  }

  public boolean includes(FormatLevel other) {
    return compareTo(other) >= 0;
  }

  /** Whether the state has a history, and with it transactions and leases. */
  public boolean hasHistory() {
    return includes(HISTORY);
  }

  /** Whether large values leave the heap, so that a snapshot is a checkpoint (ADR 59). */
  public boolean storesValuesOnDisk() {
    return includes(ON_DISK);
  }

  /** Whether limits can be changed online, and do not apply to deletes (ADR 62). */
  public boolean hasOnlineLimits() {
    return includes(ON_DISK);
  }

  /** Whether leases count down by ticks in the log, and scale to large numbers (ADR 51). */
  public boolean hasLeaseTicks() {
    return includes(ON_DISK);
  }

  /** Whether the log may contain CONFIG entries (safety rule 13.14). */
  public boolean changesMembers() {
    return includes(ON_DISK);
  }

  /** Whether a command may name its caller (ADR 68). */
  public boolean hasUsers() {
    return includes(ON_DISK);
  }

  /** Whether a transaction that reads or sorts too much is rejected. */
  public boolean limitsTxnWork() {
    return includes(ON_DISK);
  }

  /** Whether the number of operations in a transaction is an online limit (ADR 104). */
  public boolean hasLargeTxns() {
    return includes(LARGE_TXNS);
  }

  /** Whether sessions have their own share of the heap, and so do not fill the store (ADR 119). */
  public boolean budgetsSessions() {
    return includes(MARGINS);
  }

  /** Whether the client ids of evicted sessions go into a filter (ADR 133). */
  public boolean remembersEvictedIds() {
    return includes(EVICTED_IDS);
  }

  /** Whether evicted ids of 32 hex digits have a filter too (ADR 133). */
  public boolean remembersHexIds() {
    return includes(HEX_IDS);
  }

  /**
   * Whether commands give the corrected results in a few corner cases of ranges, leases and
   * compaction. A released level keeps its results, even wrong ones.
   */
  public boolean hasCorrectedResults() {
    return includes(ON_DISK);
  }
}
