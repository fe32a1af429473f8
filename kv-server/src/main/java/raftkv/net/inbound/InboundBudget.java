package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The memory for incoming requests, in two parts. A large request gets a <em>reservation</em>
 * before its client may send all of it; connections take turns. The <em>backlog</em> is what
 * clients have sent unasked and no handler has read yet. It cannot be prevented, so above its limit
 * the heaviest connection loses calls.
 *
 * <p>Thread-safe. A holder calls it on its connection's thread, and is called back only there: at
 * once, with the lock held, or else later. So no callback may block.
 */
final class InboundBudget {
  /** A call that uses the budget. */
  interface Holder {
    Account account();

    /** Its reservation has been granted. */
    void granted();

    /** Its backlog at this moment. Handlers read without notifying the budget. */
    int backlogBytes();

    /** Called periodically while it has a reservation and others wait for one. */
    void checkProgress();

    /** Fails the call, which has already been removed from the budget. */
    void drop(String reason);
  }

  /** The part of one connection. */
  static final class Account {
    private final Map<Holder, Integer> waiting = new LinkedHashMap<>();
    private final Map<Holder, Integer> backlog = new LinkedHashMap<>();
    private long reservedBytes;
    private long backlogBytes;
    private final Executor thread;

    Account(EventExecutor thread) {
      this.thread = new OnThread(thread);
    }

    private Map.Entry<Holder, Integer> firstWaiting() {
      return waiting.entrySet().iterator().next();
    }
  }

  private final InboundLimits limits;
  private final Map<Holder, Integer> reservations = new LinkedHashMap<>();
  private final Set<Account> turns = new LinkedHashSet<>();
  private final Set<Account> withBacklog = new LinkedHashSet<>();
  private long reservedBytes;
  private long backlogBytes;

  InboundBudget(InboundLimits limits) {
    this.limits = limits;
  }

  /** Requests a reservation for a holder that has none. It may be granted immediately. */
  synchronized void reserve(Holder holder, int bytes) {
    holder.account().waiting.put(holder, bytes);
    turns.add(holder.account());
    grant();
  }

  /** Releases the holder's reservation, or withdraws its request for one. */
  synchronized void release(Holder holder) {
    Account account = holder.account();
    Integer bytes = reservations.remove(holder);
    if (bytes != null) {
      reservedBytes -= bytes;
      account.reservedBytes -= bytes;
    } else if (account.waiting.remove(holder) == null) {
      return;
    }
    if (account.waiting.isEmpty()) {
      turns.remove(account);
    }
    grant();
  }

  private void grant() {
    for (Account account = nextInTurn(); account != null; account = nextInTurn()) {
      Holder holder = account.firstWaiting().getKey();
      int bytes = account.firstWaiting().getValue();
      if (!fits(reservedBytes, bytes, limits.reservedBytes())) {
        return;
      }
      account.waiting.remove(holder);
      turns.remove(account);
      if (!account.waiting.isEmpty()) {
        turns.add(account);
      }
      reservations.put(holder, bytes);
      reservedBytes += bytes;
      account.reservedBytes += bytes;
      whileReserved(holder, holder::granted);
    }
  }

  /** Runs the action on the holder's thread, unless it has released its reservation by then. */
  private void whileReserved(Holder holder, Runnable action) {
    onThreadOf(
        holder,
        () -> {
          if (reservations.containsKey(holder)) {
            action.run();
          }
        });
  }

  private void onThreadOf(Holder holder, Runnable action) {
    holder
        .account()
        .thread
        .execute(() -> {
          synchronized (this) {
            action.run();
          }
        });
  }

  private @Nullable Account nextInTurn() {
    for (Account account : turns) {
      if (fits(
          account.reservedBytes, account.firstWaiting().getValue(), limits.reservedBytes() / 2)) {
        return account;
      }
    }
    return null;
  }

  /** One request always fits, so that a small budget slows large requests but rejects none. */
  private static boolean fits(long used, int bytes, long limit) {
    return used == 0 || used + bytes <= limit;
  }

  /** Records that data has arrived for the holder. May drop calls, including this one. */
  synchronized void received(Holder holder) {
    setBacklog(holder, holder.backlogBytes());
    while (backlogBytes > limits.backlogBytes()) {
      Account heaviest =
          Collections.max(withBacklog, Comparator.comparingLong(each -> each.backlogBytes));
      Map.Entry<Holder, Integer> largest =
          Collections.max(heaviest.backlog.entrySet(), Map.Entry.comparingByValue());
      Holder victim = largest.getKey();
      int counted = largest.getValue();
      // Until its own thread has looked, the victim is assumed to be dropped.
      setBacklog(victim, 0);
      onThreadOf(victim, () -> dropUnlessRead(victim, counted));
    }
  }

  private void dropUnlessRead(Holder victim, int countedBytes) {
    if (victim.backlogBytes() < countedBytes) {
      setBacklog(victim, victim.backlogBytes());
    } else {
      remove(victim);
      victim.drop("unread requests exceed " + limits.backlogBytes() + " bytes (KV_DIRECT)");
    }
  }

  synchronized boolean isEmpty() {
    return reservedBytes == 0 && backlogBytes == 0 && turns.isEmpty();
  }

  /** Frees everything that the holder uses. */
  synchronized void remove(Holder holder) {
    setBacklog(holder, 0);
    release(holder);
  }

  private void setBacklog(Holder holder, int bytes) {
    Account account = holder.account();
    Integer before =
        bytes == 0 ? account.backlog.remove(holder) : account.backlog.put(holder, bytes);
    int growth = bytes - (before == null ? 0 : before);
    account.backlogBytes += growth;
    backlogBytes += growth;
    if (account.backlogBytes == 0) {
      withBacklog.remove(account);
    } else {
      withBacklog.add(account);
    }
  }

  /** Recounts the backlog, and reclaims stalled reservations if others are waiting. */
  synchronized void check() {
    for (Account account : List.copyOf(withBacklog)) {
      for (Holder each : List.copyOf(account.backlog.keySet())) {
        onThreadOf(each, () -> setBacklog(each, each.backlogBytes()));
      }
    }
    if (!turns.isEmpty()) {
      List.copyOf(reservations.keySet()).forEach(each -> whileReserved(each, each::checkProgress));
    }
  }
}
