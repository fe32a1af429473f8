package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.security.crypto.bcrypt.BCrypt;
import raftkv.errors.Outcome;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Client;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.PeerMessage;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.auth.TokenKey;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Principal;
import raftkv.state.model.Rejection;

/** A token lives for as long as it is used. A rotation of the key stands for a day. */
class TokenUseTest extends ValueCluster {
  private static final long DAY_MILLIS = KvNode.TOKEN_KEY_NANOS / VirtualTime.MILLI;
  private static final long LIFETIME_MILLIS = DAY_MILLIS / 2;
  private static final Bytes HASH = key(BCrypt.hashpw("password", BCrypt.gensalt(4)));

  private final Random random = new Random(1);
  private String token = "";

  @BeforeEach
  void enableAndLogIn() {
    start();
    write(new AuthCommand(new AuthChange.AddUser("root", HASH)));
    write(new AuthCommand(new AuthChange.GrantRole("root", "root")));
    enable();
    List<Outcome<String>> issued = new ArrayList<>();
    authenticator(second).logIn("root", "password", Credentials.NONE, deadline(), issued::add);
    until(() -> !issued.isEmpty());
    token = issued.get(0).get();
  }

  private void enable() {
    write(new AuthCommand(new AuthChange.Enable(TokenKey.newSecret(random, wallMillis()))));
    awaitAgreement();
  }

  private void changeAsOperator(AuthChange change) {
    Bytes command = CommandCodec.encode(new AuthCommand(change), Principal.operator("admin"));
    List<Outcome<Written>> outcomes = new ArrayList<>();
    leader
        .requests()
        .write(
            new WriteRequest(command, false, WriteRequest.Routing.ANY, deadline()), outcomes::add);
    until(() -> !outcomes.isEmpty());
  }

  private Authenticator authenticator(KvNode node) {
    return new Authenticator(
        node.machine,
        () -> RebuildMonitor.Phase.DONE,
        node.loop,
        node.loop::execute,
        line -> {},
        node.tokenExpiries(),
        random);
  }

  private boolean accepts(KvNode node, String presented) {
    var call = new Authenticator.Call("test", presented, CallerIdentity.PLAIN, Client.LOCAL);
    try {
      authenticator(node).credentialsOf(call).rights(node.machine);
      return true;
    } catch (Rejection invalid) {
      return false;
    }
  }

  private void useFor(int days) {
    for (int i = 0; i < 2 * days; i++) {
      pass(LIFETIME_MILLIS - 100);
      assertThat(accepts(second, token)).as("after %d lifetimes", i + 1).isTrue();
    }
    pass(200);
  }

  @Tag("long")
  @Test
  void aTokenInUseSurvivesWeeksOfRotationsARestartAndAFailover() {
    useFor(21);
    nodes.forEach(KvNode::kill);
    leader.start();
    third.start();
    until(() -> third.machine.tokenKeyIndex() == second.machine.tokenKeyIndex());

    assertThat(accepts(third, token)).isTrue();
    assertThat(third.tokenExpiries().size()).isBetween(1, 2);
  }

  @Test
  void aSilentStreamKeepsItsTokenAliveUntilItEnds() {
    var call = new Authenticator.Call("watch", token, CallerIdentity.PLAIN, Client.LOCAL);
    Authenticator authenticator = authenticator(second);
    Runnable end = authenticator.keepAlive(authenticator.credentialsOf(call));
    pass(3 * DAY_MILLIS);
    assertThat(accepts(third, token)).isTrue();

    end.run();
    pass(LIFETIME_MILLIS + LIFETIME_MILLIS / 10);
    assertThat(nodes).noneMatch(node -> accepts(node, token));
  }

  @Test
  void anUnusedTokenExpiresAndIsForgotten() {
    useFor(3);
    pass(LIFETIME_MILLIS + LIFETIME_MILLIS / 10);

    assertThat(nodes).noneMatch(node -> accepts(node, token));
    assertThat(nodes).allMatch(node -> node.tokenExpiries().size() == 0);
  }

  @Test
  void aTokenThatIsUsedOnlyAfterTheLoginCostsNothing() {
    assertThat(accepts(second, token)).isTrue();
    pass(DAY_MILLIS);

    assertThat(count(PeerMessage.TokensInUse.class)).isZero();
  }

  @Test
  void aNewPasswordEndsATokenInUse() {
    useFor(3);
    changeAsOperator(new AuthChange.ChangePassword("root", HASH));
    awaitAgreement();

    assertThat(nodes).noneMatch(node -> accepts(node, token));
  }

  @Test
  void disablingAuthenticationEndsATokenInUse() {
    useFor(3);
    changeAsOperator(new AuthChange.Disable());
    enable();

    assertThat(nodes).noneMatch(node -> accepts(node, token));
  }

  @Test
  void theClaimsOfATokenInUseStillNeedTheirSignature() {
    useFor(3);
    int at = token.length() - 5;
    char other = token.charAt(at) == 'A' ? 'B' : 'A';

    assertThat(accepts(second, token.substring(0, at) + other + token.substring(at + 1))).isFalse();
  }
}
