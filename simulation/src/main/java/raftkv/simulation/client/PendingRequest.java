package raftkv.simulation.client;

import java.util.function.BiConsumer;
import raftkv.client.session.Attempts;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Step;
import raftkv.simulation.time.Timeline;

/** A client's request until its end. Performs the steps that its {@link Attempts} decide. */
final class PendingRequest {
  /** Sends the copies of a request. */
  interface Sender {
    /**
     * Sends a copy. The consumer receives the number of the endpoint that was used, and its reply.
     */
    void send(int copy, int endpoint, long timeoutNanos, BiConsumer<Integer, Reply> reply);
  }

  /** Receives the result of a request. */
  interface Completion {
    /** The request was answered. */
    void answered(Reply.Answered answer);

    /** The request ended without an answer. */
    void finished(Step.Finish finish);

    /** The request needs a new session. {@link PendingRequest#resume} continues it. */
    void openSession(long sessionStart);
  }

  private final SimClient client;
  private final Attempts attempts;
  private final Sender sender;
  private final Completion completion;
  private Timeline.Event timer;
  private boolean ended;

  PendingRequest(SimClient client, Attempts attempts, Sender sender, Completion completion) {
    this.client = client;
    this.attempts = attempts;
    this.sender = sender;
    this.completion = completion;
    this.timer = client.timeline().after(0, () -> perform(attempts.start(now())));
  }

  void resume() {
    perform(attempts.onNewSession(now()));
  }

  void onNews() {
    if (!ended) {
      perform(attempts.onNews(now()));
    }
  }

  private void perform(Step step) {
    switch (step) {
      case Step.Send send ->
          sender.send(
              send.copy(),
              send.endpoint(),
              Math.max(1, attempts.deadlineNanos() - now()),
              (endpoint, reply) -> onReply(send.copy(), endpoint, reply));
      case Step.Ask ask -> client.ask(ask.endpoint());
      case Step.Wait _ -> {}
      case Step.OpenSession open -> {
        completion.openSession(open.sessionStart());
        return;
      }
      case Step.Finish finish -> {
        end();
        completion.finished(finish);
        return;
      }
    }
    if (!ended) {
      timer.cancel();
      timer =
          client.timeline().at(attempts.nextWakeNanos(), () -> perform(attempts.onTimer(now())));
    }
  }

  private void onReply(int copy, int endpoint, Reply reply) {
    client.learn(endpoint, reply.sighting());
    if (ended) {
      return;
    }
    switch (reply) {
      case Reply.Answered answer -> {
        end();
        completion.answered(answer);
      }
      case Reply.Failed failed -> {
        CopyFailure failure = failed.failure();
        perform(attempts.onFailure(copy, failure, now()));
      }
    }
  }

  private void end() {
    ended = true;
    timer.cancel();
    client.ended(this);
  }

  private long now() {
    return client.timeline().nowNanos();
  }
}
