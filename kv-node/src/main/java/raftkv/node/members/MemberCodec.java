package raftkv.node.members;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.raft.Bytes;
import raftkv.raft.Incarnation;

/**
 * Encodes membership requests and responses between nodes. Each {@code decode} method returns null
 * for a message that it cannot read.
 */
final class MemberCodec {
  private static final int LIST = 1;
  private static final int JOIN = 2;
  private static final int ADD = 3;
  private static final int REMOVE = 4;
  private static final int REPLACE = 5;
  private static final int UPDATE = 6;
  private static final int PROMOTE = 7;
  private static final int TRANSFER = 8;

  /** With this limit on each of its texts, a list of 255 members fits the transport's limit. */
  private static final int MEMBER_TEXT_BYTES = 300;

  /**
   * A request between nodes.
   *
   * @param remainingNanos the time that the receiver may take (safety rule 3.4)
   */
  record Request(Operation operation, long remainingNanos) {}

  private MemberCodec() {}

  static Bytes encode(Request request) {
    return Wire.write(out -> write(out.number(request.remainingNanos()), request.operation()));
  }

  static Bytes encode(Outcome<MemberResult> outcome) {
    return Wire.write(out -> {
      write(out, outcome.refusal());
      if (outcome.isDone()) {
        MemberResult result = outcome.get();
        write(out.node(result.node()).flag(result.changed()), result.list());
      }
    });
  }

  static Bytes encode(JoinResponse response) {
    return Wire.write(out -> write(out.flag(response.formed()), response.refusal()));
  }

  static @Nullable Request decodeRequest(Bytes message) {
    return Wire.read(
        message,
        in -> {
          long remainingNanos = in.number();
          return new Request(operation(in), remainingNanos);
        });
  }

  static @Nullable Outcome<MemberResult> decodeOutcome(Bytes message) {
    return Wire.read(
        message,
        in ->
            in.flag()
                ? Outcome.<MemberResult>refused(refusal(in))
                : Outcome.of(new MemberResult(in.node(), in.flag(), list(in))));
  }

  static @Nullable JoinResponse decodeJoinResponse(Bytes message) {
    return Wire.read(message, in -> new JoinResponse(in.flag(), in.flag() ? refusal(in) : null));
  }

  private static void write(Wire.Writer out, Operation operation) {
    switch (operation) {
      case Operation.Change change -> write(out, change.change()).number(change.expectedIndex());
      case Operation.Join join -> {
        out.oneByte(JOIN).node(join.node()).text(join.address());
        out.flag(join.replica()).flag(join.replace());
        out.number(join.incarnation().high()).number(join.incarnation().low());
        out.number(join.heapBytes());
      }
      case Operation.Transfer transfer -> {
        out.oneByte(TRANSFER).flag(transfer.target() != null);
        if (transfer.target() != null) {
          out.node(transfer.target());
        }
      }
      case Operation.ListMembers _ -> out.oneByte(LIST);
    }
  }

  private static Wire.Writer write(Wire.Writer out, MemberRequest.Change change) {
    return switch (change) {
      case MemberRequest.Add add -> {
        out.oneByte(ADD).flag(add.node() != null);
        if (add.node() != null) {
          out.node(add.node());
        }
        yield out.text(add.address()).flag(add.replica()).flag(add.probe());
      }
      case MemberRequest.Remove(var node) -> out.oneByte(REMOVE).node(node);
      case MemberRequest.Replace(var node, String address) ->
          out.oneByte(REPLACE).node(node).text(address);
      case MemberRequest.Update(var node, String address) ->
          out.oneByte(UPDATE).node(node).text(address);
      case MemberRequest.Promote(var node, boolean awaitsAdmission) ->
          out.oneByte(PROMOTE).node(node).flag(awaitsAdmission);
    };
  }

  private static Operation operation(Wire.Reader in) {
    int kind = in.oneByte();
    return switch (kind) {
      case LIST -> new Operation.ListMembers();
      case TRANSFER -> new Operation.Transfer(in.flag() ? in.node() : null);
      case JOIN ->
          new Operation.Join(
              in.node(),
              in.text(),
              in.flag(),
              in.flag(),
              new Incarnation(in.number(), in.number()),
              in.number());
      default -> new Operation.Change(change(kind, in), in.number());
    };
  }

  private static MemberRequest.Change change(int kind, Wire.Reader in) {
    return switch (kind) {
      case ADD ->
          new MemberRequest.Add(in.flag() ? in.node() : null, in.text(), in.flag(), in.flag());
      case REMOVE -> new MemberRequest.Remove(in.node());
      case REPLACE -> new MemberRequest.Replace(in.node(), in.text());
      case UPDATE -> new MemberRequest.Update(in.node(), in.text());
      case PROMOTE -> new MemberRequest.Promote(in.node(), in.flag());
      default -> throw new IllegalArgumentException("unknown operation " + kind);
    };
  }

  private static void write(Wire.Writer out, @Nullable Refusal refusal) {
    out.flag(refusal != null);
    if (refusal != null) {
      out.text(refusal.reason().name()).text(refusal.fate().name());
      out.text(refusal.sentence()).text(refusal.field());
      out.list(
          refusal.details().entrySet(),
          detail -> out.text(detail.getKey()).text(detail.getValue()));
    }
  }

  private static Refusal refusal(Wire.Reader in) {
    Refusal refusal =
        new Refusal(Refusal.Reason.valueOf(in.text()), Refusal.Fate.valueOf(in.text()), in.text())
            .withField(in.text());
    for (Map.Entry<String, String> detail : in.list(() -> Map.entry(in.text(), in.text()))) {
      refusal = refusal.with(detail.getKey(), detail.getValue());
    }
    return refusal;
  }

  private static void write(Wire.Writer out, MemberList list) {
    ConfigurationStatus configuration = list.configuration();
    out.number(configuration.index()).oneByte(configuration.voters());
    out.number(configuration.spareVoters()).text(configuration.changeBlocker());
    out.list(configuration.removed(), out::node);
    out.list(list.members(), member -> write(out, member));
  }

  private static MemberList list(Wire.Reader in) {
    return new MemberList(
        new ConfigurationStatus(
            in.number(), in.oneByte(), (int) in.number(), in.text(), in.list(in::node)),
        in.list(() -> member(in)));
  }

  private static void write(Wire.Writer out, MemberStatus member) {
    out.node(member.node()).flag(member.isLeader()).text(member.linkState(), MEMBER_TEXT_BYTES);
    out.number(member.matchIndex()).number(member.lagEntries()).flag(member.counts());
    out.text(member.address(), MEMBER_TEXT_BYTES).text(member.role().name());
    MemberProgress progress = member.progress();
    out.number(progress.contactAgeNanos()).flag(progress.responsive());
    out.number(progress.snapshotBytes()).number(progress.snapshotSentBytes());
    out.text(progress.promotionBlocker(), MEMBER_TEXT_BYTES);
  }

  private static MemberStatus member(Wire.Reader in) {
    return new MemberStatus(
        in.node(),
        in.flag(),
        in.text(),
        in.number(),
        in.number(),
        in.flag(),
        in.text(),
        MemberRole.valueOf(in.text()),
        new MemberProgress(in.number(), in.flag(), in.number(), in.number(), in.text()));
  }
}
