package raftkv.state.watch;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Queue;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;
import raftkv.state.KvStateMachine;
import raftkv.state.store.History;
import raftkv.state.store.Hold;

/**
 * Matches the changes of a state with its watches. Each watch is in one {@link Pass}:
 *
 * <pre>
 *   starts in the past ──► waiting ──► catching up ──► live ◄── starts now or later
 * </pre>
 *
 * <p>A pass is abandoned if the history outruns it, or a snapshot replaces the state. Its watches
 * then start again where they were. If that is before the history, a watch is compacted, unless a
 * {@link GapProof} holds. Owned by the loop.
 */
public final class Watches {
  private final KvStateMachine machine;
  private final Queue<Pass> abandoned = new ArrayDeque<>();
  private Pass live = new Pass();
  private Pass catchingUp = new Pass();
  private Pass waiting = new Pass();

  /** The hold of the history that the passes refer to. */
  private @Nullable Hold hold;

  private long nextId;
  private int count;

  /** The number of watches with unread changes. */
  int backlogs;

  /** The watches whose proof is under way, in the order in which they continue. */
  final SequencedSet<Watch> proving = new LinkedHashSet<>();

  /** The state must have a history by the time a watch is opened. */
  public Watches(KvStateMachine machine) {
    this.machine = machine;
  }

  /**
   * Opens a watch.
   *
   * @param from the first index to report. It may be in the past or not reached yet
   * @param onDue called when the watch gains unread changes or is compacted, possibly before this
   *     method returns. It must only take note, and not use any watch
   */
  public Watch open(Selection selection, long from, Runnable onDue) {
    return open(selection, from, false, onDue);
  }

  /**
   * Opens a watch that may outlive the history.
   *
   * @param crossesGaps whether it goes on if it provably missed nothing that the history has
   *     dropped. Its owner is also notified when such a proof ends
   */
  public Watch open(Selection selection, long from, boolean crossesGaps, Runnable onDue) {
    Watch watch = new Watch(this, nextId++, selection, from, onDue);
    watch.crossesGaps = crossesGaps;
    count++;
    History.View history = history();
    checkPasses(history);
    place(watch, from, history);
    return watch;
  }

  /** The number of open watches. */
  public int count() {
    return count;
  }

  /** The index up to which the changes have been matched with the live watches. */
  public long matchedThrough() {
    return live.through;
  }

  private boolean hasStragglers() {
    return !abandoned.isEmpty() || !waiting.isEmpty() || !catchingUp.isEmpty();
  }

  /**
   * Matches new changes. After the state has changed, this must be called before a watch is read.
   *
   * @param steps the {@link Quota} of the live watches, again of all others, and again of the
   *     proofs
   */
  public void match(long steps) {
    History.View history = history();
    checkPasses(history);
    shrinkHold();
    live.run(history, history.end, machine.appliedIndex(), new Quota(steps));
    Quota quota = new Quota(steps);
    restartAbandoned(history, quota);
    catchUp(history, quota);
    prove(history, new Quota(steps));
    shrinkHold();
  }

  /** Lets go of the changes that every watch has passed. No later change may come to do it. */
  void shrinkHold() {
    if (hold != null && backlogs == 0 && !hasStragglers() && !live.isEmpty()) {
      hold.clear();
      hold.extendTo(live.number);
    }
  }

  /** Whether {@link #match} has work left. */
  public boolean isBehind() {
    return live.number < history().end || hasStragglers() || !proving.isEmpty();
  }

  private void checkPasses(History.View history) {
    live = keepOrReplace(live, history);
    catchingUp = keepOrReplace(catchingUp, history);
    waiting = keepOrReplace(waiting, history);
    hold = history.hold;
    if (live.isEmpty()) {
      live.moveTo(history.end, machine.appliedIndex());
    }
  }

  private Pass keepOrReplace(Pass pass, History.View history) {
    if (pass.isEmpty() || (hold == history.hold && pass.number >= history.firstHeld)) {
      return pass;
    }
    pass.abandoned = true;
    abandoned.add(pass);
    return new Pass();
  }

  private void restartAbandoned(History.View history, Quota quota) {
    while (!abandoned.isEmpty() && !quota.isSpent()) {
      if (abandoned.element().isEmpty()) {
        abandoned.remove();
      } else {
        Watch watch = abandoned.element().any();
        place(watch, watch.rewind(), history);
        quota.spendOperation();
      }
    }
  }

  private void place(Watch watch, long from, History.View history) {
    if (from < history.completeFrom) {
      beginProof(watch, from, history);
      return;
    }
    long start = history.numberOf(from);
    history.hold.extendTo(start);
    if (start >= live.number) {
      live.add(watch);
      return;
    }
    if (waiting.isEmpty() || start < waiting.number) {
      waiting.moveTo(start, from - 1);
    }
    waiting.add(watch);
  }

  private void beginProof(Watch watch, long from, History.View history) {
    if (watch.crossesGaps && !watch.isInRevision()) {
      watch.proof = GapProof.begin(watch.selection, from, history);
    }
    if (watch.proof == null) {
      watch.onDue.run();
    } else {
      proving.add(watch);
      place(watch, history.completeFrom, history);
    }
  }

  /** Continues the proofs in rotation, so that a large range does not hold up the others. */
  private void prove(History.View history, Quota quota) {
    for (int left = proving.size(); left > 0 && !quota.isSpent(); left--) {
      Watch watch = proving.getFirst();
      proving.remove(watch);
      GapProof proof = Check.present(watch.proof, "the watch has a proof");
      Pass pass = Check.present(watch.pass, "a proof follows the history");
      proof.scan(machine.now(), history, quota);
      quota.spendOperation();
      if (!pass.abandoned && proof.isDecided(pass)) {
        endProof(watch, proof, proof.resumeAt(pass), history);
      } else {
        proving.add(watch);
      }
    }
  }

  private void endProof(Watch watch, GapProof proof, long resumeAt, History.View history) {
    watch.rewind();
    if (proof.holds() && resumeAt < history.completeFrom) {
      // The gap has grown during the proof.
      place(watch, proof.from, history);
    } else if (proof.holds()) {
      watch.cross(resumeAt, proof.rebuilt());
      place(watch, resumeAt, history);
    }
    watch.onDue.run();
  }

  private void catchUp(History.View history, Quota quota) {
    if (catchingUp.isEmpty()) {
      if (waiting.isEmpty()) {
        return;
      }
      catchingUp = waiting;
      waiting = new Pass();
    }
    catchingUp.run(history, live.revisionStart, machine.appliedIndex(), quota);
    while (catchingUp.number == live.number && !catchingUp.isEmpty() && !quota.isSpent()) {
      Watch watch = catchingUp.any();
      catchingUp.remove(watch);
      live.add(watch);
      quota.spendOperation();
    }
  }

  boolean isLive(@Nullable Pass pass) {
    return pass == live;
  }

  void onClosed() {
    count--;
    if (count == 0 && hold != null) {
      hold.clear();
    }
    shrinkHold();
  }

  History.View history() {
    return Check.present(machine.history(), "watches need the history");
  }
}
