package raftkv.client;

import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Publishes the changes of keys. Each subscriber has a watch of its own. */
final class WatchPublisher implements Flow.Publisher<WatchBatch> {
  private final Engine engine;
  private final KeyRange keys;
  private final WatchOptions options;

  WatchPublisher(Engine engine, KeyRange keys, WatchOptions options) {
    var unused = ResumingWatch.selection(keys, options);
    this.engine = engine;
    this.keys = keys;
    this.options = options;
  }

  @Override
  public void subscribe(Flow.Subscriber<? super WatchBatch> subscriber) {
    new Subscription(Objects.requireNonNull(subscriber, "subscriber")).start();
  }

  /** After {@code onSubscribe}, the subscriber is called only on the loop, while there is one. */
  private final class Subscription implements Flow.Subscription, ResumingWatch.Receiver {
    private final Flow.Subscriber<? super WatchBatch> subscriber;
    private final ResumingWatch watch = new ResumingWatch(engine, keys, options, this);
    private final Consumer<KvException> onClientClosed = this::fail;
    private final AtomicBoolean ended = new AtomicBoolean();

    Subscription(Flow.Subscriber<? super WatchBatch> subscriber) {
      this.subscriber = subscriber;
    }

    void start() {
      call(() -> subscriber.onSubscribe(this));
      engine.contract().start(watch::start, onClientClosed);
      if (ended.get()) {
        engine.contract().forget(onClientClosed);
      }
    }

    @Override
    public void request(long batches) {
      if (batches > 0) {
        engine.loop().executeIfOpen(() -> watch.request(batches));
      } else {
        fail(new IllegalArgumentException("the demand must be positive, but is " + batches));
      }
    }

    @Override
    public void cancel() {
      ended.set(true);
      engine.contract().forget(onClientClosed);
      engine.loop().executeIfOpen(watch::cancel);
    }

    @Override
    public void changed(WatchBatch batch) {
      if (!ended.get()) {
        call(() -> subscriber.onNext(batch));
      }
    }

    @Override
    public void failed(KvException why) {
      fail(why);
    }

    private void call(Runnable signal) {
      Throwable thrown = engine.contract().call(signal);
      if (thrown != null) {
        fail(thrown);
      }
    }

    private void fail(Throwable why) {
      if (ended.compareAndSet(false, true)) {
        cancel();
        // Never directly: the subscriber may be in the middle of another call.
        engine.loop().executeOrRun(() -> tell(why));
      }
    }

    private void tell(Throwable why) {
      engine.contract().callOrLog("a subscriber's onError", () -> subscriber.onError(why));
    }
  }
}
