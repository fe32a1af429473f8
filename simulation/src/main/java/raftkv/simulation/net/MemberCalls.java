package raftkv.simulation.net;

import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.FormatLevel;
import raftkv.ports.Probe;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.Timeline;

/** The calls of one process that concern membership: probes, joins and forwarded requests. */
final class MemberCalls {
  private static final long PROBE_NANOS = Timeline.SECOND;
  private static final ClusterId OTHER_CLUSTER = new ClusterId(7, 7);

  private final SimNetwork network;
  private final SimTransport caller;
  private final SimEventLoop loop;

  MemberCalls(SimNetwork network, SimTransport caller, SimEventLoop loop) {
    this.network = network;
    this.caller = caller;
    this.loop = loop;
  }

  void probe(String address, Consumer<Probe> answer) {
    Exchange<Probe> call =
        new Exchange<>(loop, PROBE_NANOS, new Probe.Unanswered("timeout"), answer);
    SimTransport listener = network.listeningAt(address);
    NodeId stranger = network.strangerAt(address);
    if (stranger != null) {
      call.end(
          new Probe.Answered(
              stranger,
              OTHER_CLUSTER,
              new Incarnation(7, 7),
              SimTransport.HEAP_BYTES,
              FormatLevel.NEWEST.number()));
    } else if (listener == null) {
      call.end(new Probe.Unanswered("refused"));
    } else {
      network.carry(
          caller,
          listener.self(),
          target -> {
            Probe found = target.describe();
            respond(
                target,
                () -> {
                  caller.addresses().probed(target.self(), address);
                  call.end(found);
                });
          });
    }
  }

  void join(String address, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    Exchange<Outcome<Bytes>> call = new Exchange<>(loop, timeoutNanos, notReady("timeout"), answer);
    SimTransport listener = network.listeningAt(address);
    if (listener == null) {
      call.end(notReady("refused"));
    } else {
      network.carry(
          caller,
          listener.self(),
          target ->
              target.receiver().joinRequested(caller.self(), request, responder(target, call)));
    }
  }

  void forward(NodeId to, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    Outcome<Bytes> unknown = Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, true));
    Exchange<Outcome<Bytes>> call = new Exchange<>(loop, timeoutNanos, unknown, answer);
    if (!network.isUp(caller.self(), to)) {
      call.end(notReady("no link"));
      return;
    }
    network.carry(
        caller,
        to,
        target -> {
          if (target.members().isMember(caller.self())) {
            target.receiver().memberRequested(caller.self(), request, responder(target, call));
          } else {
            responder(target, call).accept(notReady("not a member"));
          }
        });
  }

  /** Of a refusal, only the sentence travels. */
  private Consumer<Outcome<Bytes>> responder(SimTransport target, Exchange<Outcome<Bytes>> call) {
    return outcome -> {
      Refusal refusal = outcome.refusal();
      respond(target, () -> call.end(refusal == null ? outcome : notReady(refusal.sentence())));
    };
  }

  private void respond(SimTransport target, Runnable arrival) {
    network.carry(target, caller.self(), _ -> arrival.run());
  }

  private static Outcome<Bytes> notReady(String why) {
    return Outcome.refused(Refusal.notReady(why));
  }
}
