package raftkv.raft;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Commands that change the members, and print or check them. */
final class ScriptMembers {
  private final ScriptSetting setting;
  private final ScriptTrace trace;

  ScriptMembers(ScriptSetting setting, ScriptTrace trace) {
    this.setting = setting;
    this.trace = trace;
  }

  void addTo(Map<String, Consumer<ScriptWords>> commands) {
    commands.put("join", words -> words.numbers().forEach(id -> setting.cluster().join(id)));
    commands.put("member", this::member);
    commands.put("move", words -> setting.node(words, 0).address = words.word(1));
    commands.put("told-removed", this::toldRemoved);
    commands.put("formation", this::formation);
    commands.put("members", words -> setting.each(words, this::members));
    commands.put("expect-voters", this::expectVoters);
  }

  /** member NODE add|remove|replace|update|promote ID [at=] [replica=yes] [by=node] [if=]. */
  private void member(ScriptWords words) {
    TestNode node = setting.node(words, 0);
    long index = words.option("if", -1);
    OptionalLong expected = index < 0 ? OptionalLong.empty() : OptionalLong.of(index);
    MemberChange change = change(words);
    String request = node.id + " is asked to " + words.word(1) + " " + change.node() + ": ";
    Map<NodeId, String> addresses = setting.cluster().startupAddresses();
    setting
        .cluster()
        .turn(
            node,
            core ->
                trace.line(
                    request
                        + text(core.changeMembers(change, expected, addresses, Progress.NEVER))));
  }

  private static MemberChange change(ScriptWords words) {
    NodeId id = new NodeId(words.number(2));
    String address = words.option("at", TestNode.addressOf(id));
    boolean replica = words.option("replica", "no").equals("yes");
    boolean byOperator = words.option("by", "operator").equals("operator");
    return switch (words.word(1)) {
      case "add" -> new MemberChange.Add(id, address, replica, byOperator);
      case "remove" -> new MemberChange.Remove(id);
      case "replace" -> new MemberChange.Replace(id, address);
      case "update" -> new MemberChange.Update(id, address);
      case "promote" -> new MemberChange.Promote(id);
      default -> throw new IllegalArgumentException("no change '" + words.word(1) + "'");
    };
  }

  private static String text(ChangeResult result) {
    return switch (result) {
      case ChangeResult.Proposed(var position) -> "proposed as " + position;
      case ChangeResult.Refused(var reason, var nodes) ->
          ("refused, " + reason + " " + Notation.list(nodes)).strip();
      case ChangeResult.Stale(var current) ->
          "stale, the configuration index is " + current.configurationIndex();
      case ChangeResult.TransferFirst(var successor) -> "transfer to " + successor + " first";
      case ChangeResult.AlreadySo _, ChangeResult.NotLeader _, ChangeResult.Wait _ ->
          result.getClass().getSimpleName();
    };
  }

  /** told-removed NODE INDEX. */
  private void toldRemoved(ScriptWords words) {
    setting.cluster().turn(setting.node(words, 0), core -> core.removalReported(words.number(1)));
  }

  /** formation NODE yes|no. */
  private void formation(ScriptWords words) {
    boolean allowed = words.word(1).equals("yes");
    setting.cluster().turn(setting.node(words, 0), core -> core.allowFormation(allowed));
  }

  /** Prints a node's standing and configuration; on a leader, also the peers that do not count. */
  private void members(TestNode node) {
    NodeView view = node.core().view();
    Membership latest = view.configuration().latest();
    List<NodeId> learners = latest == null ? List.of() : latest.learners();
    trace.line(
        String.format(
            "%s is %s; configuration %d: voters %s%s%s",
            node.label(),
            name(view.standing()),
            view.configuration().index(),
            latest == null ? "unknown" : Notation.list(latest.voters()),
            learners.isEmpty() ? "" : ", learners " + Notation.list(learners),
            node.core().isLeader() ? "; " + view.spareVoters() + " more may fail" : ""));
    for (NodeView.PeerView peer : view.peers()) {
      if (!peer.counts()) {
        trace.line(
            String.format(
                "%s sees %s: %s, match %d, obstacle %s",
                node.id,
                peer.node(),
                name(peer.standing()),
                peer.matchIndex(),
                Notation.orNone(peer.obstacle())));
      }
    }
  }

  private static String name(Standing standing) {
    return standing.name().toLowerCase(Locale.ROOT);
  }

  /** expect-voters NODE IDS. */
  private void expectVoters(ScriptWords words) {
    List<NodeId> voters = setting.node(words, 0).core().configuration().voters();
    List<NodeId> wanted = words.numbers().stream().skip(1).map(NodeId::new).toList();
    Check.that(voters.equals(wanted), words.word(0) + " has voters " + voters + ", not " + wanted);
  }
}
