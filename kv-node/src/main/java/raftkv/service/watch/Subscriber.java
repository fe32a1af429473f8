package raftkv.service.watch;

import raftkv.errors.Refusal;
import raftkv.state.watch.Quota;

/** An owner of watches. The {@link WatchRegistry} serves those that have work in rotation. */
abstract class Subscriber {
  /** Sends at most one message. The state may be read. Returns whether more can be sent now. */
  abstract boolean serve(Quota quota);

  /** The state may not be read at present. The registry tries again unless this one closes. */
  void onUnavailable(Refusal refusal) {}

  /** Users, roles or permissions have changed. The subscriber is served soon. */
  abstract void onRightsChanged();

  /** Closes this subscriber and reports why. */
  abstract void end(Refusal refusal);

  /** Closes this subscriber because {@link #serve} threw. */
  abstract void fail(RuntimeException failure);
}
