package raftkv.service.auth;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal.Fate;
import raftkv.raft.Bytes;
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
   * @param key the first key; for a range, where it enters the prefix
   * @param keys the number of changed keys; 0 if unknown
   * @param index the log index of the write; 0 if unknown
   */
  record Change(String key, long keys, long index, Fate fate) {}

  /**
   * A put or delete that matches, or a transaction that contains one.
   *
   * @param position its place in its branch
   * @param key its first key in a prefix, in either branch
   * @param isInside false for a range that also has keys outside the prefix
   */
  private record Match(
      int position, String key, boolean isInside, List<Match> then, List<Match> otherwise) {}

  private final Match request;
  private final WriteEvents events;
  private final Credentials caller;
  private @Nullable String firstKey;
  private long keys;
  private boolean isCountExact = true;

  private AuditedWrite(Match request, WriteEvents events, Credentials caller) {
    this.request = request;
    this.events = events;
    this.caller = caller;
  }

  /** Returns null if the command cannot change a prefix, except by a leased put or a revoke. */
  static @Nullable AuditedWrite of(
      KvCommand command, List<KeyRange> prefixes, WriteEvents events, Credentials caller) {
    Match match = null;
    if (command instanceof Txn txn) {
      match = match(0, txn.branches(), prefixes);
    } else if (command instanceof KvCommand.OfKey single) {
      match = match(0, single.key(), prefixes);
    }
    return match == null ? null : new AuditedWrite(match, events, caller);
  }

  private static @Nullable Match match(int position, Bytes key, List<KeyRange> prefixes) {
    for (int i = 0; i < prefixes.size(); i++) {
      if (startsWith(key, prefixes.get(i).from())) {
        return match(position, KeyRange.only(key), prefixes);
      }
    }
    return null;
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
        return new Match(
            position, ChangeDescription.ofKey(range.from()), true, List.of(), List.of());
      }
      byte[] from = prefix.contains(range.from()) ? range.from() : prefix.from();
      if (entry == null || Arrays.compareUnsigned(from, entry) < 0) {
        entry = from;
      }
    }
    return entry == null
        ? null
        : new Match(position, ChangeDescription.ofKey(entry), false, List.of(), List.of());
  }

  private static @Nullable Match match(int position, TxnBranches txn, List<KeyRange> prefixes) {
    List<Match> then = matches(txn.then(), prefixes);
    List<Match> otherwise = matches(txn.otherwise(), prefixes);
    List<Match> first = then.isEmpty() ? otherwise : then;
    return first.isEmpty() ? null : new Match(position, first.get(0).key, true, then, otherwise);
  }

  private static List<Match> matches(List<TxnStep> steps, List<KeyRange> prefixes) {
    List<Match> matches = List.of();
    for (int i = 0; i < steps.size(); i++) {
      Match match = null;
      if (steps.get(i) instanceof TxnStep.Nested nested) {
        match = match(i, nested.branches(), prefixes);
      } else if (steps.get(i) instanceof TxnStep.Remove remove) {
        match = match(i, remove.range(), prefixes);
      } else if (steps.get(i) instanceof TxnStep.Store store && store.leaseNumber() == 0) {
        match = match(i, store.key(), prefixes);
      }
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
      log(new Change(request.key, 0, 0, fate));
    }
  }

  /**
   * The write has ended with this answer. A retry is logged again, with the index of the copy that
   * took effect: the node that received that copy may have died, or never learned the index.
   */
  public void answered(KvAnswer answer, boolean otherCopyUndecided) {
    if (answer instanceof KvAnswer.AnswerForgotten forgotten) {
      log(new Change(request.key, 0, forgotten.index(), Fate.APPLIED));
    } else if (answer instanceof KvAnswer.Refused refused) {
      refused(refused.refusal(otherCopyUndecided).fate());
    } else if (answer instanceof Txn.Done done) {
      count(request, done.result());
      if (firstKey != null) {
        log(new Change(firstKey, isCountExact ? keys : 0, done.index(), Fate.APPLIED));
      }
    } else if (answer instanceof KvAnswer.Result result && result.succeeded()) {
      long known = result instanceof Txn.Withheld ? 0 : 1;
      log(new Change(request.key, known, result.index(), Fate.APPLIED));
    }
  }

  private void log(Change change) {
    events.add(caller.subject(), caller.client().port(), change);
  }

  private void count(Match match, TxnResult result) {
    long changed = 0;
    if (result instanceof TxnResult.Branch branch) {
      for (Match step : branch.succeeded() ? match.then : match.otherwise) {
        count(step, branch.results().get(step.position));
      }
    } else if (result instanceof TxnResult.Removed removed) {
      changed = removed.count();
    } else if (result instanceof TxnResult.Stored stored && stored.lease() == KvEntry.NO_LEASE) {
      changed = 1;
    }
    if (changed > 0) {
      firstKey = firstKey == null ? match.key : firstKey;
      keys += changed;
      isCountExact &= match.isInside;
    }
  }
}
