package raftkv.net.inbound;

import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;
import raftkv.ports.StreamControl;

/** A call that passes the guards at this moment, on either protocol. */
interface StartingCall extends StreamControl {

  /** See {@link raftkv.ports.ConnectionLimit#admit}. */
  @Nullable Excess admit(CallKind kind, @Nullable Runnable reject);
}
