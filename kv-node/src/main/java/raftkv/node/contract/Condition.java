package raftkv.node.contract;

import raftkv.errors.Refusal;
import raftkv.errors.Shortage;

/**
 * The health of one node: healthy, or its most important problem. Code decides by the kind. The
 * {@link #text} is for people, and is also the form in which nodes of all releases exchange it.
 *
 * @param detail what the text adds after the kind's name and a colon; empty if nothing
 */
public record Condition(Kind kind, String detail) {
  public static final Condition HEALTHY = new Condition(Kind.HEALTHY);

  private static final String SEPARATOR = ": ";
  private static final String NO_SPACE = "no disk space for a snapshot, ";

  /**
   * The kinds of conditions. Their texts are released and must not change. A new kind needs a row
   * in docs/troubleshooting.md; a node that does not know it treats it as {@link #UNKNOWN}.
   */
  public enum Kind {
    HEALTHY(""),
    /** The data has reached the cap on the key index, or the quota. */
    STORE_FULL("store is full"),
    /** The node serves everything except the damaged values. */
    VALUES_DAMAGED("values are damaged"),
    DISK_FULL(Shortage.ROOM.condition()),
    OUT_OF_DESCRIPTORS(Shortage.DESCRIPTORS.condition()),
    OUT_OF_MEMORY(Shortage.MEMORY.condition()),
    DISK_HANGS("disk hangs"),
    /** The node does not serve, and knows no reason. */
    READS_TIME_OUT("reads time out"),
    /** The leader, of an older release, has not raised the level to one that this node serves. */
    OLD_FORMAT("old data format"),
    /** The node serves, and is about to open its client port, or cannot. */
    PORT_CLOSED("client port is closed"),
    NO_LEADER("no leader"),
    /** A follower does not hear from its leader, or a leader from its quorum. */
    NO_CONTACT("no contact with the leader"),
    /** The node is repairing or replaying its log, or its state is incomplete. */
    RECOVERING("recovering"),
    /** Apply has waited too long for a value. */
    WAITING_FOR_VALUE("waiting for a value"),
    /** Apply is paused, because the heap has no room for more changes beside a checkpoint. */
    CHECKPOINT_WAIT("waiting for a checkpoint"),
    /** Two replicas differ, and it is not known which one is right. */
    DIVERGED("diverged"),
    /** The node is fenced, but must not say so until the fence is durable. */
    COMPARING("comparing its state"),
    FENCED("fenced"),
    /** A new cluster is waiting for its members. */
    FORMING("forming"),
    /** The node started without data, and has not reached a leader. */
    NEW_DATA("this node's data is new"),
    /** A new member has not caught up yet. */
    JOINING("joining"),
    /** The node is no longer listed as a member, but may be again. */
    SUSPENDED("suspended"),
    /** The node knows that it was removed. */
    REMOVED("removed"),
    STOPPING("stopping"),
    /** A condition of another release. The detail is its whole text. */
    UNKNOWN("");

    private final String text;

    Kind(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }

  /** A condition without a detail. */
  public Condition(Kind kind) {
    this(kind, "");
  }

  /** The condition of a node that has run out of this resource. */
  public static Condition of(Shortage shortage) {
    return new Condition(
        switch (shortage) {
          case ROOM -> Kind.DISK_FULL;
          case DESCRIPTORS -> Kind.OUT_OF_DESCRIPTORS;
          case MEMORY -> Kind.OUT_OF_MEMORY;
        });
  }

  /** The condition of a node that cannot receive the snapshot that it needs. */
  public static Condition noSpaceForSnapshot(String missingBytes) {
    return new Condition(Kind.RECOVERING, NO_SPACE + missingBytes + " missing");
  }

  /** The inverse of {@link #text}, for the status of a peer or the detail of a refusal. */
  public static Condition parse(String text) {
    for (Kind kind : Kind.values()) {
      if (text.equals(kind.text)) {
        return new Condition(kind);
      }
      String prefix = kind.text + SEPARATOR;
      if (!kind.text.isEmpty() && text.startsWith(prefix)) {
        return new Condition(kind, text.substring(prefix.length()));
      }
    }
    return new Condition(Kind.UNKNOWN, text);
  }

  /** Such as "no leader" or "forming: waiting for members 2, 3"; empty if the node is healthy. */
  public String text() {
    return kind.text.isEmpty() || detail.isEmpty()
        ? kind.text + detail
        : kind.text + SEPARATOR + detail;
  }

  /** The refusal of a request that the node cannot serve in this condition. */
  public Refusal refusal() {
    return Refusal.notReady(text());
  }

  public boolean isHealthy() {
    return kind == Kind.HEALTHY;
  }

  /** Whether this condition lets a node serve, although it may refuse writes or damaged values. */
  public boolean isServing() {
    return isHealthy() || isShortage() || kind == Kind.STORE_FULL || kind == Kind.VALUES_DAMAGED;
  }

  /** Whether a {@link Shortage} keeps the node from appending to its log. */
  public boolean isShortage() {
    return kind == Kind.DISK_FULL || kind == Kind.OUT_OF_DESCRIPTORS || kind == Kind.OUT_OF_MEMORY;
  }

  /** Whether the node has a state to read, although it may be old. */
  public boolean allowsStaleReads() {
    return isServing()
        || lacksLeader()
        || kind == Kind.READS_TIME_OUT
        || kind == Kind.OLD_FORMAT
        || kind == Kind.CHECKPOINT_WAIT
        || kind == Kind.PORT_CLOSED
        || kind == Kind.DISK_HANGS;
  }

  /** On a leader: whether it has lost contact with its quorum. */
  public boolean lacksLeader() {
    return kind == Kind.NO_LEADER || kind == Kind.NO_CONTACT;
  }

  @Override
  public String toString() {
    return text();
  }
}
