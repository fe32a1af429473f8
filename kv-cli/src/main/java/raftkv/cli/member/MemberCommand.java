package raftkv.cli.member;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.options.RootCommand;
import raftkv.client.CallStyle;
import raftkv.client.ClusterCalls;
import raftkv.client.MemberCalls;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberChangeResult;
import raftkv.proto.kv.v1.MembersResponse;

/** Lists, adds, replaces, removes and promotes members. */
@Command(
    name = "member",
    description = "List, add, replace, remove and promote members.",
    customSynopsis = {
      "kv-cli member list",
      "       kv-cli member add ID=HOST:PORT [--replica]",
      "       kv-cli member replace ID=HOST:PORT   (the new machine of a dead member)",
      "       kv-cli member remove ID",
      "       kv-cli member promote ID             (makes a replica a voter)",
    },
    footer = {
      "",
      "For add and replace, first start the node with --join. The command waits until the node"
          + " has caught up. Every change is safe to repeat.",
      "Exit codes: 0 success; 1 the members have changed meanwhile; 3 unavailable, or the node is"
          + " still catching up; 4 outcome unknown; 5 rejected.",
      "Default --timeout: 5s for list, 20s for a change, and 10m for catching up.",
    })
public final class MemberCommand implements Subcommand {
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(5);

  /** A change may have to wait for probes, a leadership transfer and the change before it. */
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(10);

  @ParentCommand private @Nullable RootCommand root;

  /** What to do. */
  enum Action {
    LIST,
    ADD,
    REPLACE,
    REMOVE,
    PROMOTE
  }

  @Parameters(
      index = "0",
      paramLabel = "ACTION",
      description = "list, add, replace, remove or promote.")
  private Action action = Action.LIST;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "ID[=HOST:PORT]",
      description = "The node's id, and the address at which the other members reach it.")
  private String member = "";

  @Option(names = "--replica", description = "add: a read replica, which never votes.")
  private boolean replica;

  @Option(
      names = "--if-index",
      paramLabel = "INDEX",
      description = "Change only if this is still the configuration that 'member list' shows.")
  private @Nullable Long ifIndex;

  @Option(names = "--no-wait", description = "Do not wait for the node to catch up.")
  private boolean noWait;

  @Override
  public boolean changesCluster() {
    return action != Action.LIST;
  }

  @Override
  public Integer call() {
    RootCommand context = Objects.requireNonNull(root);
    checkOptions();
    if (action == Action.LIST) {
      return list(context);
    }
    boolean hasAddress = action == Action.ADD || action == Action.REPLACE;
    MemberArgument target =
        hasAddress ? MemberArgument.withAddress(member) : MemberArgument.idOnly(member);
    RemainingTime time = new RemainingTime(context.timeoutOr(CATCH_UP_TIMEOUT));
    MemberCalls members = cluster(context, CHANGE_TIMEOUT).membership();
    MembersResponse before = Futures.on(members.list());
    long index = ifIndex != null ? ifIndex : before.getConfigurationIndex();
    MemberChangeResult result = Futures.on(submit(members, target, index));
    // If a response was lost, the client's retry finds its own change and reports none.
    boolean changed =
        result.getChanged()
            || !entryOf(target, before.getMembersList())
                .equals(entryOf(target, result.getMembersList()));
    ChangeReport report = new ChangeReport(context, target.id(), changed);
    if (action == Action.REMOVE || noWait) {
      report.print(result.getConfigurationIndex(), result.getMembersList());
      return ExitCode.DONE;
    }
    return new CatchUpMonitor(context, members, target.id(), result).await(time, report);
  }

  static int list(RootCommand context) {
    return new MemberListing(context).print(cluster(context, LIST_TIMEOUT));
  }

  /** What a change can set: the member's address and replica flag. Empty if it is not listed. */
  private static Optional<Map.Entry<String, Boolean>> entryOf(
      MemberArgument target, List<Member> members) {
    return MemberText.find(members, target.id())
        .map(member -> Map.entry(member.getEndpoint(), MemberText.isReplica(member)));
  }

  private void checkOptions() {
    if (replica && action != Action.ADD) {
      throw new UsageError("--replica applies to 'member add' only");
    }
    if (action == Action.LIST && (!member.isEmpty() || ifIndex != null || noWait)) {
      throw new UsageError("'member list' takes no member, --if-index or --no-wait");
    }
    if (ifIndex != null && ifIndex < 0) {
      throw new UsageError("invalid --if-index " + ifIndex + ": use the one in 'member list'");
    }
  }

  private static ClusterCalls cluster(RootCommand context, Duration defaultTimeout) {
    return context.client(defaultTimeout, CallStyle.UNARY).cluster();
  }

  private CompletableFuture<MemberChangeResult> submit(
      MemberCalls members, MemberArgument target, long index) {
    return switch (action) {
      case ADD ->
          replica
              ? members.addReplica(target.id(), target.address(), index)
              : members.add(target.id(), target.address(), index);
      case REPLACE -> members.replace(target.id(), target.address(), index);
      case REMOVE -> members.remove(target.id(), index);
      case PROMOTE -> members.promote(target.id(), index);
      case LIST -> throw new IllegalStateException("list is not a change");
    };
  }
}
