package raftkv.client;

import java.util.Objects;
import java.util.concurrent.Flow;

/** Publishes the changes of keys. Each subscriber has a watch of its own. */
final class WatchPublisher implements Flow.Publisher<WatchBatch> {
  private final Engine engine;
  private final KeyRange keys;
  private final WatchOptions options;

  WatchPublisher(Engine engine, KeyRange keys, WatchOptions options) {
    this.engine = engine;
    this.keys = keys;
    this.options = options;
  }

  @Override
  public void subscribe(Flow.Subscriber<? super WatchBatch> subscriber) {
    Objects.requireNonNull(subscriber, "subscriber");
    ResumingWatch watch =
        new ResumingWatch(
            engine,
            keys,
            options,
            new ResumingWatch.Receiver() {
              @Override
              public void changed(WatchBatch batch) {
                subscriber.onNext(batch);
              }

              @Override
              public void failed(KvException why) {
                subscriber.onError(why);
              }
            });
    subscriber.onSubscribe(
        new Flow.Subscription() {
          @Override
          public void request(long batches) {
            engine.loop().executeIfOpen(() -> WatchPublisher.request(batches, watch, subscriber));
          }

          @Override
          public void cancel() {
            engine.loop().executeIfOpen(watch::cancel);
          }
        });
    watch.start();
  }

  private static void request(
      long batches, ResumingWatch watch, Flow.Subscriber<? super WatchBatch> subscriber) {
    if (batches > 0) {
      watch.request(batches);
    } else if (watch.isUnderWay()) {
      watch.cancel();
      subscriber.onError(
          new IllegalArgumentException("the demand must be positive, but is " + batches));
    }
  }
}
