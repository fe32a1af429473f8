package raftkv.service.auth;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal.Fate;
import raftkv.raft.Bytes;
import raftkv.service.auth.WriteEvents.Kind;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;

/**
 * A write in flight that can change an audited prefix. It keeps only the positions and keys of the
 * matching operations, not the command (ADR 87), and learns from the result which of them ran.
 *
 * <p>Every write is matched on the loop, so a put elsewhere allocates nothing, not even an
 * iterator.
 */
public final class AuditedWrite {
  /**
   * What a write has done to the audited prefixes, or may have done.
   *
   * @param key the first key of the most important kind; for a range, where it enters the prefix
   * @param keys the number of changed keys; 0 if unknown
   * @param index the log index of the write; 0 if unknown
   */
  record Change(String key, long keys, long index, Fate fate) {}

  /**
   * A put or delete that matches, or a transaction that contains one.
   *
   * @param position its place in its branch
   * @param key its first key of that kind in a prefix, in either branch
   * @param kind the most important one in it
   * @param isInside false for a range that also has keys outside the prefix
   */
  private record Match(
      int position,
      String key,
      Kind kind,
      boolean isInside,
      List<Match> then,
      List<Match> otherwise) {}

  private static final Comparator<Match> BY_KIND = Comparator.comparing(Match::kind);

  private final Match request;
  private final AuditLog log;
  private final Credentials caller;
  private @Nullable String firstKey;
  private Kind kind = Kind.LASTING;
  private long keys;
  private boolean isCountExact = true;

  private AuditedWrite(Match request, AuditLog log, Credentials caller) {
    this.request = request;
    this.log = log;
    this.caller = caller;
  }

  /** Returns null if the command cannot change a prefix, except by a revoke. */
  static @Nullable AuditedWrite of(
      KvCommand command, KvStateMachine machine, AuditLog log, Credentials caller) {
    List<KeyRange> prefixes = log.prefixes();
    Match match = null;
    if (command instanceof Txn txn) {
      match = match(0, txn.branches(), prefixes, machine);
    } else if (command instanceof KvCommand.OfKey single && isAudited(single.key(), prefixes)) {
      match = match(0, KeyRange.only(single.key()), prefixes);
    }
    return match == null ? null : new AuditedWrite(match, log, caller);
  }

  private static boolean isAudited(Bytes key, List<KeyRange> prefixes) {
    for (int i = 0; i < prefixes.size(); i++) {
      if (startsWith(key, prefixes.get(i).from())) {
        return true;
      }
    }
    return false;
  }

  /**
   * The result does not say what a put has replaced, so this node's state does. If that is behind,
   * the write may be charged to another budget.
   */
  private static Kind kindOf(TxnStep.Store store, KvStateMachine machine) {
    if (store.lease() == TxnStep.LeaseChange.NONE) {
      return Kind.LASTING;
    }
    KvEntry current = machine.get(store.key());
    if (current == null) {
      return Kind.NEW_LEASED;
    }
    return current.lease() == KvEntry.NO_LEASE ? Kind.LASTING : Kind.HEARTBEAT;
  }

  private static boolean startsWith(Bytes key, byte[] prefix) {
    int same = 0;
    while (same < prefix.length && same < key.length() && key.at(same) == prefix[same]) {
      same++;
    }
    return same == prefix.length;
  }

  private static @Nullable Match match(int position, KeyRange range, List<KeyRange> prefixes) {
    byte[] entry = null;
    for (KeyRange prefix : prefixes) {
      if (!prefix.overlaps(range)) {
        continue;
      }
      if (prefix.encloses(range)) {
        return leaf(position, range.from(), Kind.LASTING, true);
      }
      byte[] from = prefix.contains(range.from()) ? range.from() : prefix.from();
      if (entry == null || Arrays.compareUnsigned(from, entry) < 0) {
        entry = from;
      }
    }
    return entry == null ? null : leaf(position, entry, Kind.LASTING, false);
  }

  private static @Nullable Match match(
      int position, TxnBranches txn, List<KeyRange> prefixes, KvStateMachine machine) {
    List<Match> then = matches(txn.then(), prefixes, machine);
    List<Match> otherwise = matches(txn.otherwise(), prefixes, machine);
    if (then.isEmpty() && otherwise.isEmpty()) {
      return null;
    }
    Match first = Stream.concat(then.stream(), otherwise.stream()).min(BY_KIND).orElseThrow();
    return new Match(position, first.key, first.kind, true, then, otherwise);
  }

  private static Match leaf(int position, byte[] key, Kind kind, boolean isInside) {
    return new Match(position, ChangeDescription.ofKey(key), kind, isInside, List.of(), List.of());
  }

  private static List<Match> matches(
      List<TxnStep> steps, List<KeyRange> prefixes, KvStateMachine machine) {
    List<Match> matches = List.of();
    for (int i = 0; i < steps.size(); i++) {
      Match match =
          switch (steps.get(i)) {
            case TxnStep.Nested(var branches) -> match(i, branches, prefixes, machine);
            case TxnStep.Remove(var range, _) -> match(i, range, prefixes);
            case TxnStep.Store store when isAudited(store.key(), prefixes) ->
                leaf(i, KeyRange.only(store.key()).from(), kindOf(store, machine), true);
            case TxnStep.Store _, TxnStep.Read _ -> null;
          };
      if (match != null) {
        matches = matches.isEmpty() ? new ArrayList<>() : matches;
        matches.add(match);
      }
    }
    return matches;
  }

  /** The write has ended without an answer from the state machine. */
  public void refused(Fate fate) {
    if (fate != Fate.NOT_APPLIED) {
      log(request.kind, new Change(request.key, 0, 0, fate));
    }
  }

  /**
   * The write has ended with this answer. A retry is logged again, with the index of the copy that
   * took effect: the node that received that copy may have died, or never learned the index.
   */
  public void answered(KvAnswer answer, boolean otherCopyUndecided) {
    switch (answer) {
      case KvAnswer.AnswerForgotten forgotten ->
          log(request.kind, new Change(request.key, 0, forgotten.index(), Fate.APPLIED));
      case KvAnswer.Refused refused -> refused(refused.refusal(otherCopyUndecided).fate());
      case Txn.Done done -> {
        count(request, done.result());
        if (firstKey != null) {
          log(kind, new Change(firstKey, isCountExact ? keys : 0, done.index(), Fate.APPLIED));
        }
      }
      case KvAnswer.Result result when result.succeeded() -> {
        long known = result instanceof Txn.Withheld ? 0 : 1;
        log(request.kind, new Change(request.key, known, result.index(), Fate.APPLIED));
      }
      default -> {}
    }
  }

  private void log(Kind budget, Change change) {
    log.writes(budget).add(caller.subject(), caller.client().port(), change);
  }

  private void count(Match match, TxnResult result) {
    long changed = 0;
    Kind done = match.kind;
    switch (result) {
      case TxnResult.Branch(boolean succeeded, var results) -> {
        for (Match step : succeeded ? match.then : match.otherwise) {
          count(step, results.get(step.position));
        }
      }
      case TxnResult.Removed(long count, _) -> changed = count;
      case TxnResult.Stored stored -> {
        changed = 1;
        done = stored.lease() == KvEntry.NO_LEASE ? Kind.LASTING : done;
      }
      case TxnResult.Found _ -> {}
    }
    if (changed > 0) {
      if (firstKey == null || done.compareTo(kind) < 0) {
        firstKey = match.key;
        kind = done;
      }
      keys += changed;
      isCountExact &= match.isInside;
    }
  }
}
