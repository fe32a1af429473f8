package raftkv.simulation.client;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.WaitingLine;
import raftkv.client.session.WaitingLine.Place;
import raftkv.client.session.WaitingLine.View;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.service.watch.ChangeFeed;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvValue;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;
import raftkv.state.store.History;

/** Acquires through kv-client's {@link WaitingLine}, whose reads and watches go to any node. */
final class ClientSideLock implements WaitingLine.Store {
  private final SimClient client;
  private final LockNodes nodes;
  private final LockContender.Attempt attempt;
  private Runnable stop = () -> {};

  ClientSideLock(SimClient client, LockNodes nodes, LockContender.Attempt attempt) {
    this.client = client;
    this.nodes = nodes;
    this.attempt = attempt;
  }

  /** Returns what stops it. */
  Runnable start() {
    TxnStep put =
        new TxnStep.Store(
            attempt.key, KvValue.text(""), false, TxnStep.LeaseChange.ATTACH, attempt.lease, false);
    RangeQuery keys =
        new RangeQuery(
            LockContender.KEYS,
            0,
            RangeQuery.Order.BY_KEY,
            RangeQuery.Filter.NONE,
            RangeQuery.Content.COUNT);
    TxnBranches branches =
        new TxnBranches(List.of(), List.of(put, new TxnStep.Read(keys, 0)), List.of());
    attempt.write(identity -> new Txn(identity, branches), this::onStored);
    return () -> stop.run();
  }

  private void onStored(KvAnswer.@Nullable Result result) {
    if (result == null) {
      attempt.end();
      return;
    }
    long token = result.index();
    TxnResult.Found keys = (TxnResult.Found) ((Txn.Done) result).result().results().get(1);
    // Only a fresh response that shows a free lock may be as old as its write.
    boolean isFree = keys.range().count() == 1 && !result.deduplicated();
    long calledAt = isFree ? token : attempt.committedIndex();
    WaitingLine.Listener listener =
        new WaitingLine.Listener() {
          @Override
          public void waiting() {}

          @Override
          public void acquired() {
            attempt.granted(token, calledAt, true);
          }

          @Override
          public void lost() {
            attempt.lost(token);
          }
        };
    String key = new String(attempt.key.toByteArray(), StandardCharsets.UTF_8);
    WaitingLine line = new WaitingLine(this, new Place(key, token), listener);
    stop = line::stop;
    line.startAfterWrite(token, keys.range().count(), result.deduplicated());
  }

  @Override
  public void read(Place own, Consumer<View> result) {
    new Request(new ReadRequest.Linearizable()) {
      @Override
      void serve(LockNodes.Server node) {
        List<Place> places =
            node.machine.now().range(RangeQuery.all(LockContender.KEYS)).entries().stream()
                .map(entry -> new Place(entry.keyText(), entry.createIndex()))
                .toList();
        View view = new View(places, node.machine.appliedIndex());
        respond(node, () -> result.accept(view));
      }
    }.send();
  }

  @Override
  public Runnable watch(String key, long fromIndex, Runnable deleted, Runnable interrupted) {
    Request watch =
        new Request(new ReadRequest.Stale(0, 0)) {
          @Override
          void serve(LockNodes.Server node) {
            Deletion listener =
                new Deletion(() -> respond(node, deleted), () -> respond(node, interrupted));
            ChangeFeed feed =
                node.watches.follow(KeyRange.only(PlannedWrite.bytes(key)), fromIndex, listener);
            node.loop.schedule(feed::close, Request.RESEND_NANOS);
          }
        };
    watch.send();
    return watch::cancel;
  }

  private record Deletion(Runnable deleted, Runnable compacted) implements ChangeFeed.Listener {
    @Override
    public boolean changes(List<History.Change> changes) {
      if (changes.stream().anyMatch(change -> change.after() == null)) {
        deleted.run();
      }
      return true;
    }

    @Override
    public void ended(Refusal refusal) {
      if (refusal.reason() == Refusal.Reason.COMPACTED) {
        compacted.run();
      }
    }
  }

  /** Is sent to one node after another until the first response. */
  private abstract class Request {
    static final long RESEND_NANOS = Timeline.SECOND;

    private final ReadRequest.Consistency consistency;
    private boolean done;

    Request(ReadRequest.Consistency consistency) {
      this.consistency = consistency;
    }

    /** Runs on the node once its state may be read. */
    abstract void serve(LockNodes.Server node);

    void send() {
      if (done || !attempt.isActive()) {
        return;
      }
      LockNodes.Server node = nodes.any();
      if (node != null) {
        node.read(consistency, () -> serve(node));
      }
      client.timeline().after(RESEND_NANOS, this::send);
    }

    void respond(LockNodes.Server node, Runnable response) {
      node.reply(() -> {
        if (!done) {
          done = true;
          response.run();
        }
      });
    }

    void cancel() {
      done = true;
    }
  }
}
