package raftkv.simulation.client;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.service.auth.Credentials;
import raftkv.service.lock.LockService;
import raftkv.service.lock.Place;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.time.Timeline;

/**
 * Acquires through a node's {@link LockService}, as a client of etcd's API does. It abandons calls
 * and retries them at any node with the same lease; the first node may hear of that much later.
 */
final class ServerSideLock {
  private final SimClient client;
  private final LockNodes nodes;
  private final LockContender.Attempt attempt;
  private @Nullable LockCall current;

  ServerSideLock(SimClient client, LockNodes nodes, LockContender.Attempt attempt) {
    this.client = client;
    this.nodes = nodes;
    this.attempt = attempt;
  }

  /** Returns what stops it. */
  Runnable start() {
    call();
    return () -> current = null;
  }

  private void call() {
    LockNodes.Server node = nodes.any();
    if (node == null) {
      retryLater();
    } else {
      current = new LockCall(node);
      current.send();
    }
  }

  private void retryLater() {
    client.timeline().after(100 * Timeline.MILLI, this::call);
  }

  private final class LockCall implements LockService.Candidate {
    private final LockNodes.Server node;
    private final long calledAt = attempt.committedIndex();
    private Runnable abandon = () -> {};

    LockCall(LockNodes.Server node) {
      this.node = node;
    }

    void send() {
      node.send(() ->
          abandon =
              node.locks.acquire(LockContender.NAME, attempt.lease, null, node.deadline(), this)
                  ::abandon);
      client.timeline().after(client.draw(1, 1_200) * Timeline.MILLI, this::timeOut);
    }

    private void timeOut() {
      if (current != this) {
        return;
      }
      if (attempt.isLast() && node.isAlive()) {
        client.timeline().after(Timeline.SECOND, this::timeOut);
        return;
      }
      current = null;
      client.shared().eventCounts().count(EventCounts.Kind.LOCK_CALL_ABANDONED);
      long delayNanos = client.draw(0, 1) * client.draw(0, 500 * Timeline.MILLI);
      client.timeline().after(delayNanos, () -> node.send(() -> abandon.run()));
      call();
    }

    private void respond(Runnable outcome) {
      node.reply(() -> {
        if (current == this) {
          current = null;
          outcome.run();
        }
      });
    }

    @Override
    public Credentials credentials() {
      return Credentials.of(client.shared().network().defaultCaller());
    }

    @Override
    public void succeed(Place place) {
      respond(() -> attempt.granted(place.createIndex(), calledAt, false));
    }

    @Override
    public void keyDeleted() {
      respond(attempt::keyDeleted);
    }

    @Override
    public void refuse(Refusal refusal) {
      respond(
          refusal.fate() == Refusal.Fate.UNKNOWN ? ServerSideLock.this::retryLater : attempt::end);
    }

    @Override
    public void fail(RuntimeException failure) {
      throw failure;
    }
  }
}
