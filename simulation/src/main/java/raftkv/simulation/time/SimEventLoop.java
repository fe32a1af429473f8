package raftkv.simulation.time;

import raftkv.ports.EventLoop;

/** The event loop of a node, with a clock that drifts. */
public final class SimEventLoop implements EventLoop {
  private static final int PARTS = 1_024;

  private final Timeline timeline;
  private final ProcessLifetime lifetime;
  private final SimThread thread;
  private final int drift;
  private int callsToPause;
  private long pauseNanos;

  /**
   * The loop of one run of a node.
   *
   * @param drift how much too fast the clock runs, in 1/1,024, from -51 to 51 (5 %)
   */
  public SimEventLoop(Timeline timeline, ProcessLifetime lifetime, int drift) {
    this.timeline = timeline;
    this.lifetime = lifetime;
    this.thread = new SimThread(timeline, lifetime, 5 * Timeline.MICRO);
    this.drift = drift;
  }

  /** The thread that runs the loop's tasks. */
  public SimThread thread() {
    return thread;
  }

  @Override
  public long nowNanos() {
    long now = timeline.nowNanos();
    return now + now / PARTS * drift;
  }

  @Override
  public void execute(Runnable task) {
    thread.execute(() -> {
      timeline.enterEventLoop();
      task.run();
    });
  }

  @Override
  public void checkThread() {}

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    Timeline.Event event = timeline.after(realNanos(Math.max(0, delayNanos)), () -> execute(task));
    return event::cancel;
  }

  /** Converts a duration on this clock to virtual time. */
  public long realNanos(long ownNanos) {
    return ownNanos - ownNanos / (PARTS + drift) * drift;
  }

  /**
   * Pauses the loop at the given number of port calls from now, possibly in the middle of a turn.
   */
  public void pauseAfter(int calls, long nanos) {
    callsToPause = calls;
    pauseNanos = nanos;
  }

  /** Called at each call from the loop to a port: where {@link #pauseAfter} takes effect. */
  public void onOutwardCall() {
    if (callsToPause > 0) {
      callsToPause--;
      if (callsToPause == 0) {
        timeline.spend(pauseNanos);
      }
    }
  }

  /** Whether the process still runs at the clock of the running task. */
  public boolean isAlive() {
    return lifetime.wasRunningAt(timeline.nowNanos());
  }
}
