package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.election.CampaignRequest;
import raftkv.proto.etcd.election.LeaderRequest;
import raftkv.proto.etcd.election.LeaderResponse;
import raftkv.proto.etcd.lock.LockRequest;

/** The Observe streams of one program, and who is first in line. Owned by the program's thread. */
final class Elections implements AutoCloseable {
  private static final int PATIENCE_SECONDS = 30;

  private final Server server;
  private final Dictionary names;
  private final List<Observer> observers = new ArrayList<>();
  private final Context.CancellableContext streams = Context.ROOT.withCancellation();

  Elections(Server server, Dictionary names) {
    this.server = server;
    this.names = names;
  }

  /** Whether a request would wait for another lease, which would block the program forever. */
  boolean wouldWait(Message request) {
    return (request instanceof CampaignRequest campaign
            && isHeldByAnother(campaign.getName(), campaign.getLease()))
        || (request instanceof LockRequest lock
            && isHeldByAnother(lock.getName(), lock.getLease()));
  }

  private boolean isHeldByAnother(ByteString name, long lease) {
    KeyValue first = firstInLine(name);
    return first != null && first.getLease() != lease;
  }

  private @Nullable KeyValue firstInLine(ByteString name) {
    RangeRequest line =
        RangeRequest.newBuilder()
            .setKey(name.concat(ByteString.copyFromUtf8("/")))
            .setRangeEnd(name.concat(ByteString.copyFromUtf8("0")))
            .build();
    return server.call(KVGrpc.getRangeMethod(), line).getKvsList().stream()
        .min(Comparator.comparingLong(KeyValue::getCreateRevision))
        .orElse(null);
  }

  /** Opens a stream whose responses are added to the lines. */
  void observe(LeaderRequest request, List<String> lines) {
    Observer observer = new Observer(request.getName(), lines);
    observers.add(observer);
    streams.run(() -> server.observe(request, observer));
  }

  /** Waits until each stream has reported the current leader. Otherwise etcd may skip one. */
  void awaitObservers() {
    for (Observer observer : List.copyOf(observers)) {
      KeyValue leader = firstInLine(observer.name);
      if (leader != null && !observer.readUntil(leader)) {
        observer.lines.add("! the leader was not reported; stream: " + observer.state);
        observers.remove(observer);
      }
    }
  }

  @Override
  public void close() {
    streams.close();
  }

  private final class Observer implements StreamObserver<LeaderResponse> {
    private final BlockingQueue<KeyValue> reported = new LinkedBlockingQueue<>();
    private final ByteString name;
    private final List<String> lines;
    private volatile String state = "open";
    private @Nullable KeyValue last;

    Observer(ByteString name, List<String> lines) {
      this.name = name;
      this.lines = lines;
    }

    boolean readUntil(KeyValue leader) {
      try {
        while (!leader.equals(last)) {
          last = reported.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
          if (last == null) {
            return false;
          }
          lines.add(Messages.toText(names.toNames(last)));
        }
        return true;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(e);
      }
    }

    @Override
    public void onNext(LeaderResponse response) {
      reported.add(response.getKv());
    }

    @Override
    public void onError(Throwable failure) {
      state = Status.fromThrowable(failure).getCode().name();
    }

    @Override
    public void onCompleted() {
      state = "completed";
    }
  }
}
