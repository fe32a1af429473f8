package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Client;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.TokenExpiries;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.service.auth.AuditedWrite;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.ManualLoop;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;

/** What the audit log says about writes that are retried, cut off or abandoned. Node 1 leads. */
final class AuditedWriteTest extends MemberCluster {
  private static final Put PUT =
      new Put(RequestIdentity.of("shop", 1), ValueCluster.key("prod/a"), KvValue.text("value"));

  private final List<String> lines = new ArrayList<>();
  private boolean isClientGone;

  @BeforeEach
  void start() {
    found(3);
    // One write fills the window, and none may wait for it.
    KvService.Writes window = new KvService.Writes(1, 0);
    nodes.forEach(node -> node.requestLimits = node.requestLimits.withWrites(window));
    nodes.forEach(KvNode::start);
    lead(node(1));
  }

  @Test
  void retryIsLoggedWithTheIndexOfTheFirstCopyEvenIfTheNodeIsOverloaded() {
    long index = await(send(node(1), PUT)).get().index();
    await(send(node(2), PUT));
    pass(100);
    network.latencyNanos = 50 * VirtualTime.MILLI;
    send(node(2), put("fills the window"));
    await(send(node(2), PUT));

    assertThat(lines).hasSize(3).containsOnly(applied(index));
  }

  @Test
  void writeWithAnUnknownOutcomeIsLoggedWithoutAnIndex() {
    cutOff(node(1));

    await(send(node(1), PUT));

    assertThat(lines).containsExactly("\"key\":\"prod/a\",\"outcome\":\"UNKNOWN\"}");
  }

  @Test
  void writeWhoseClientHasGoneIsLoggedUnlessItWasDropped() {
    isClientGone = true;
    await(send(node(2), PUT));
    assertThat(lines).isEmpty();

    isClientGone = false;
    network.latencyNanos = 20 * VirtualTime.MILLI;
    Answer<Outcome<KvAnswer.Result>> answer = send(node(1), PUT);
    pass(10);
    assertThat(lines).isEmpty();
    isClientGone = true;

    long index = await(answer).get().index();
    assertThat(lines).containsExactly(applied(index));
  }

  @Test
  void writeThatItsSessionRefusesIsNotLogged() {
    await(send(node(1), new Put(PUT.identity(), ValueCluster.key("other"), PUT.value())));

    assertThat(await(send(node(1), PUT)).refusal()).isNotNull();
    assertThat(lines).isEmpty();
  }

  @Test
  void writeWhoseResultIsLostIsLoggedWithItsIndexButNoCount() {
    AuditedWrite write = Objects.requireNonNull(callerOf(node(1)).auditOf(PUT, node(1).machine));

    write.answered(new KvAnswer.AnswerForgotten(7), false);
    write.answered(new Txn.Withheld(7), false);

    assertThat(lines)
        .hasSize(2)
        .containsOnly("\"key\":\"prod/a\",\"index\":7,\"outcome\":\"APPLIED\"}");
  }

  private static String applied(long index) {
    return "\"key\":\"prod/a\",\"keys\":1,\"index\":" + index + ",\"outcome\":\"APPLIED\"}";
  }

  private Credentials callerOf(KvNode node) {
    Authenticator authenticator =
        new Authenticator(
            node.machine,
            () -> RebuildMonitor.Phase.DONE,
            new ManualLoop(),
            Runnable::run,
            line -> lines.add(line.substring(line.indexOf("\"key\""))),
            new TokenExpiries(Duration.ofHours(1), () -> 0),
            new Random(1));
    authenticator.audit().logWritesTo(List.of(KeyRange.prefix(ValueCluster.key("prod/"))));
    var call = new Authenticator.Call("test", "", CallerIdentity.PLAIN, Client.LOCAL);
    return authenticator.credentialsOf(call);
  }

  private Answer<Outcome<KvAnswer.Result>> send(KvNode node, KvCommand command) {
    Answer<Outcome<KvAnswer.Result>> answer = new Answer<>();
    node.layer()
        .service()
        .write(
            command,
            Routing.ANY,
            KvService.Acknowledge.COMMITTED,
            time.nowNanos() + 1_000 * VirtualTime.MILLI,
            new Callbacks<KvAnswer.Result>(
                callerOf(node),
                result -> answer.accept(Outcome.of(result)),
                refusal -> answer.accept(Outcome.refused(refusal)),
                failure -> {
                  throw failure;
                },
                () -> isClientGone),
            result -> (KvAnswer.Result) result);
    return answer;
  }
}
