package raftkv.simulation.client;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.raft.Xoshiro256;
import raftkv.service.watch.ClientWatch;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.check.ReferenceModel;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.KeyRange;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Selection;

/**
 * A client that watches a range. Its connection breaks again and again, and it resumes at another
 * node where it was. It has to hear of each change once and in order, or that the history is gone.
 */
public final class Watcher {
  private final KeyRange range;
  private final Servers servers;
  private final RandomGenerator random;
  private final ClusterChecker checker;
  private final EventCounts eventCounts;

  /** The first index that this client has not heard of; 0 if it begins at the present. */
  private long next;

  private @Nullable Connection connection;
  private boolean mayBeSlow = true;

  /** The watches of all processes. */
  public static final class Servers {
    private final Timeline timeline;
    private final RandomGenerator random;
    private final List<SimNode> nodes;
    private final @Nullable NodeWatches[] served;

    /** No process serves watches yet. */
    public Servers(Timeline timeline, RandomGenerator random, List<SimNode> nodes) {
      this.timeline = timeline;
      this.random = random;
      this.nodes = nodes;
      this.served = new NodeWatches[nodes.size()];
    }

    /** The watches of a random node, or null if it does not serve. */
    @Nullable NodeWatches any() {
      int place = (int) Xoshiro256.between(random, 0, nodes.size() - 1L);
      SimNode node = nodes.get(place);
      NodeWatches known = served[place];
      if (known != null && known.isAlive()) {
        return known;
      }
      served[place] = node.isServing() ? new NodeWatches(node, timeline, random) : null;
      return served[place];
    }
  }

  /** A watcher that is not connected yet. */
  public Watcher(
      KeyRange range,
      Servers servers,
      RandomGenerator random,
      ClusterChecker checker,
      EventCounts eventCounts) {
    this.range = range;
    this.servers = servers;
    this.random = random;
    this.checker = checker;
    this.eventCounts = eventCounts;
  }

  /** Begins to watch as a client that has heard of everything before the index. */
  public void resumeAt(long index) {
    next = index;
    start();
  }

  /** Begins to watch. */
  public void start() {
    NodeWatches node = servers.any();
    if (node == null) {
      servers.timeline.after(draw(10, 200) * Timeline.MILLI, this::start);
      return;
    }
    if (next > 0) {
      eventCounts.count(EventCounts.Kind.WATCH_RESUMED);
    }
    Connection opened = new Connection(node);
    connection = opened;
    opened.open();
    servers.timeline.after(draw(300, 8_000) * Timeline.MILLI, opened::breakOff);
  }

  /** Reads promptly from now on. */
  public void hurry() {
    mayBeSlow = false;
  }

  /** Whether this client has heard of all changes. */
  public boolean isComplete() {
    return next > 0 && checker.committed().reference().isQuiet(range, next);
  }

  private long draw(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }

  private ReferenceModel reference() {
    return checker.committed().reference();
  }

  /** A stream at one node. Some carry the watch twice, and some request progress. */
  private final class Connection {
    private final NodeWatches.Stream stream;
    private final List<Cursor> cursors = new ArrayList<>();
    private final long sinceNanos = servers.timeline.nowNanos();
    private final boolean slow = draw(1, 5) == 1;

    Connection(NodeWatches node) {
      this.stream =
          node.new Stream(ClientNetwork.OPERATOR, reference(), this::readNanos, this::onEnd);
    }

    private void onEnd() {
      if (stream.wasEvicted()) {
        eventCounts.count(EventCounts.Kind.OUTBOUND_EXHAUSTED);
      }
      breakOff();
    }

    void open() {
      for (int left = draw(1, 4) == 1 ? 2 : 1; left > 0; left--) {
        Selection selection = new Selection(range, true, true, draw(0, 1) == 0, draw(0, 1) == 0);
        Cursor cursor = new Cursor(this, selection);
        cursors.add(cursor);
        ClientWatch.Request request = new ClientWatch.Request(selection, next, true);
        if (next == 0) {
          cursor.fromNow = stream.createFromNow(request, cursor, checker);
        } else {
          stream.create(request, cursor);
        }
      }
      servers.timeline.after(
          draw(0, 1) * draw(0, 3_000) * Timeline.MILLI,
          () -> stream.onNode(open -> open.requestProgress(this::sendProgress)));
    }

    private void sendProgress(long through) {
      send(0, () -> cursors.forEach(cursor -> cursor.reached(through)));
    }

    void send(long eventBytes, Runnable arrival) {
      stream.send(
          eventBytes,
          () -> {
            if (isJudged()) {
              arrival.run();
            }
          });
    }

    private long readNanos() {
      return slow && mayBeSlow ? draw(10, 3_000) * Timeline.MILLI : 0;
    }

    /** Continues at the present, as a client does after it has listed the keys again. */
    void startOver() {
      next = 0;
      breakOff();
    }

    void breakOff() {
      if (connection == this) {
        stream.close();
        connection = null;
        servers.timeline.after(draw(0, 300) * Timeline.MILLI, Watcher.this::start);
      }
    }

    /** After damage in a node's memory, nobody can say what that node has reported. */
    private boolean isJudged() {
      boolean judged = checker.areAllRightSince(sinceNanos);
      if (!judged) {
        startOver();
      }
      return judged;
    }
  }

  /** One watch. Its methods run at the node; what they send is checked at the client. */
  private final class Cursor implements ClientWatch.Receiver {
    private final Connection via;
    private final Selection selection;
    private final List<History.Change> received = new ArrayList<>();
    private long position = next;
    private @Nullable WatchFromNow fromNow;

    Cursor(Connection via, Selection selection) {
      this.via = via;
      this.selection = selection;
    }

    @Override
    public void started(long from, boolean available) {
      if (fromNow == null) {
        reference().begun(from, position, position);
      } else {
        fromNow.started(from);
      }
      via.send(0, () -> moveTo(from));
    }

    @Override
    public void crossedGap() {
      via.send(0, () -> eventCounts.count(EventCounts.Kind.WATCH_CROSSED_GAP));
    }

    @Override
    public void events(Batch batch) {
      List<History.Change> sent =
          batch.changes().stream()
              .map(change -> Serialized.copy(change, selection.withPrevious()))
              .toList();
      boolean rebuilt = batch.resumeAt() == Batch.REBUILT;
      via.send(
          batch.changes().stream().mapToLong(selection::eventBytes).sum(),
          () -> {
            received.addAll(rebuilt ? reference().asLogged(sent, selection.withPrevious()) : sent);
            if (!batch.more()) {
              reached(batch.through());
            }
          });
    }

    @Override
    public void progress(long through) {
      via.send(0, () -> reached(through));
    }

    void reached(long through) {
      reference().reported(range, position, through, received);
      received.clear();
      moveTo(through + 1);
    }

    private void moveTo(long index) {
      position = index;
      next = Math.max(next, index);
    }

    @Override
    public void compacted(long oldest) {
      via.send(
          0,
          () -> {
            eventCounts.count(EventCounts.Kind.WATCH_COMPACTED);
            reference().ended(position, oldest);
            via.startOver();
          });
    }

    @Override
    public void undeliverable(Refusal refusal) {
      via.send(0, via::startOver);
    }
  }
}
