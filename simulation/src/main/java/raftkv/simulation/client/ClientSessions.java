package raftkv.simulation.client;

import org.jspecify.annotations.Nullable;
import raftkv.client.session.RequestKind;
import raftkv.client.session.SessionWindow;

/** The sessions of one client, of which one is open at a time. */
final class ClientSessions {
  private static final int WIDTH = 8;

  private final int client;
  private final ClientBehavior.Style style;
  private @Nullable SessionWindow window;
  private String simpleId = "";
  private long simpleStart;
  private long simpleSeq;
  private int opened;

  public ClientSessions(int client, ClientBehavior.Style style) {
    this.client = client;
    this.style = style;
  }

  RequestKind kind() {
    return switch (style) {
      case WINDOWED -> RequestKind.WRITE_IN_OWN_SESSION;
      case SIMPLE -> RequestKind.WRITE_WITH_GIVEN_ID;
      case NAMELESS -> RequestKind.ONCE;
    };
  }

  boolean isOpen() {
    return style == ClientBehavior.Style.NAMELESS || opened > 0;
  }

  /** Whether the session can take another write. */
  boolean hasRoom() {
    return window == null || window.hasRoom();
  }

  /** Replaces the current session by a new one. */
  void open(long sessionStart) {
    opened++;
    // Ids of 32 hex digits have a filter of their own.
    String id =
        opened % 3 == 0
            ? "%016x%016x".formatted(client, opened)
            : "client-" + client + "." + opened;
    if (style == ClientBehavior.Style.WINDOWED) {
      window = new SessionWindow(id, sessionStart, WIDTH);
    } else {
      simpleId = id;
      // Every other session relies on the filter of evicted ids alone (ADR 133).
      simpleStart = opened % 2 == 1 ? 0 : sessionStart;
      simpleSeq = 0;
    }
  }

  WriteIdentity next() {
    SessionWindow current = window;
    if (style == ClientBehavior.Style.NAMELESS) {
      return new WriteIdentity.Nameless();
    }
    return current != null
        ? new WriteIdentity.Windowed(current, current.open())
        : new WriteIdentity.Simple(simpleId, ++simpleSeq, simpleStart);
  }
}
