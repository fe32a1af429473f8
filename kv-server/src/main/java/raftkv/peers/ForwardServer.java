package raftkv.peers;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Budget;
import raftkv.ports.EventLoop;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.proto.raft.v1.ForwardRequest;
import raftkv.proto.raft.v1.ForwardResponse;
import raftkv.raft.NodeId;

/** Takes writes that peers pass on, and answers each with what became of it. Owned by the loop. */
final class ForwardServer {
  private final EventLoop loop;
  private final InboundLinks links;
  private final Map<NodeId, Budget> inFlight = new HashMap<>();

  ForwardServer(EventLoop loop, InboundLinks links) {
    this.loop = loop;
    this.links = links;
  }

  /** A stream of one peer. */
  StreamObserver<ForwardRequest> open(StreamObserver<ForwardResponse> responses) {
    Stream stream = new Stream(responses);
    // With a handler, answering a forwarder that has given up is no exception any more.
    ((ServerCallStreamObserver<ForwardResponse>) responses).setOnCancelHandler(stream::close);
    return stream;
  }

  private @Nullable String refusal(ForwardRequest request) {
    try {
      NodeId sender = MessageReader.node(request.getSender(), "sender");
      return links.dataCallRefusal(
          sender, request.getReceiver(), WireBytes.clusterId(request.getClusterId()));
    } catch (BadPeerMessage bad) {
      return bad.getMessage();
    }
  }

  private Budget inFlightOf(NodeId peer) {
    return inFlight.computeIfAbsent(peer, any -> Budget.ofForwards());
  }

  /** One stream. The answers of a turn are collected, and sent together after it. */
  private final class Stream implements StreamObserver<ForwardRequest> {
    private final StreamObserver<ForwardResponse> responses;
    private final Batches<ForwardResponse.Answer> unsent = new Batches<>();

    /** The unanswered writes whose callers still wait. */
    private final Set<Long> wanted = new HashSet<>();

    private boolean closed;

    Stream(StreamObserver<ForwardResponse> responses) {
      this.responses = responses;
    }

    @Override
    public void onNext(ForwardRequest request) {
      String refusal = refusal(request);
      Transport.Receiver receiver = links.receiver();
      if (refusal != null) {
        links.warn("refused a forwarded write", refusal);
        refuseAll(request, refusal);
      } else if (receiver == null) {
        refuseAll(request, "not running");
      } else {
        NodeId from = new NodeId(request.getSender());
        for (ForwardRequest.Write write : request.getWritesList()) {
          take(from, write, receiver);
        }
        request.getAbandonedList().forEach(wanted::remove);
      }
    }

    private void take(NodeId from, ForwardRequest.Write write, Transport.Receiver receiver) {
      long id = write.getId();
      int sizeBytes = write.getCommand().size();
      Budget ofPeer = inFlightOf(from);
      if (write.getRemainingNanos() <= 0) {
        refuse(id, Refusal.notReady("the request's deadline has passed"));
      } else if (!ofPeer.begin(sizeBytes)) {
        refuse(id, Refusal.overloaded("writes in flight from node " + from));
      } else {
        wanted.add(id);
        receiver.forwarded(
            from,
            new Transport.ForwardRequest(
                WireBytes.unwrap(write.getCommand()),
                write.getIdentified(),
                write.getRemainingNanos(),
                write.getOnlyInTerm(),
                () -> !wanted.contains(id)),
            reply -> {
              wanted.remove(id);
              ofPeer.end(sizeBytes);
              respond(id, reply);
            });
      }
    }

    private void refuseAll(ForwardRequest request, String detail) {
      for (ForwardRequest.Write write : request.getWritesList()) {
        refuse(write.getId(), Refusal.notReady(detail));
      }
    }

    private void refuse(long id, Refusal refusal) {
      respond(id, Outcome.refused(refusal));
    }

    private void respond(long id, Outcome<Written> reply) {
      loop.checkThread();
      if (closed) {
        return;
      }
      if (unsent.isEmpty()) {
        loop.execute(this::flush);
      }
      unsent.add(ForwardCodec.write(id, reply));
    }

    private void flush() {
      while (!unsent.isEmpty()) {
        responses.onNext(ForwardResponse.newBuilder().addAllAnswers(unsent.next()).build());
      }
    }

    /** The peer may have died, and its callers with it. Otherwise it sends the writes again. */
    private void close() {
      closed = true;
      wanted.clear();
      unsent.clear();
    }

    @Override
    public void onError(Throwable gone) {
      close();
    }

    @Override
    public void onCompleted() {
      if (!closed) {
        flush();
        closed = true;
        responses.onCompleted();
      }
    }
  }
}
