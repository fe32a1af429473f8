package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.peers.Hosts.address;
import static raftkv.peers.Hosts.founded;
import static raftkv.peers.Hosts.until;
import static raftkv.peers.Secrets.optional;
import static raftkv.peers.Secrets.required;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.net.NettyLoop;
import raftkv.net.TestPorts;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;
import raftkv.server.runtime.MachineRandom;
import raftkv.tls.CallerRules;
import raftkv.tls.ExternalCa;
import raftkv.tls.ExternalCa.Usage;
import raftkv.tls.NodeCertificate;
import raftkv.tls.TestCertificates;

/** Which nodes link up, by their secrets and certificates. */
@Tag("long")
final class PeerAuthenticationTest {
  private static final String REFUSED = "refused: not authenticated";
  private static final ExternalCa CA = ExternalCa.root("root").intermediate("intermediate");

  private static final LogQuestion QUESTION = new LogQuestion(new LogPosition(5, 1), 1, false);

  private final Hosts hosts = new Hosts();
  private final Map<Integer, Integer> ports = Map.of(1, TestPorts.next(), 2, TestPorts.next());
  private final AtomicBoolean authEnabled = new AtomicBoolean();

  @AfterEach
  void close() {
    hosts.closeAll();
  }

  @Test
  void sameSecretCarriesMessagesAndCalls() throws Exception {
    TestLink one = member(1, required("a")).start();
    TestLink two = member(2, required("a")).start();

    assertLinked(one, two);
    assertThat(one.fetchLog(2, QUESTION)).isInstanceOf(LogPage.NoAnchor.class);
    assertThat(authEnableRefusal(one)).isNull();
  }

  @Test
  void proofDoesNotCoverTheNextProcessAtTheSameAddress() throws Exception {
    TestLink one = member(1, required("a")).start();
    TestLink two = member(2, required("a")).start();
    assertLinked(one, two);
    two.stopListening();
    until(() -> one.fetchLog(2, QUESTION) instanceof LogPage.Unanswered);

    member(2, Secrets.NONE).start();

    until(() -> {
      LogPage page = one.fetchLog(2, QUESTION);
      assertThat(page).isInstanceOf(LogPage.Unanswered.class);
      return page.toString().contains("has reconnected");
    });
  }

  @Test
  void differentSecretsAreRefusedEvenIfOptional() throws Exception {
    assertRefused(member(1, optional("a")).start(), member(2, optional("b")).start());
  }

  @Test
  void nodeWithASecretRequiresItInBothDirections() throws Exception {
    TestLink one = member(1, required("a")).start();
    TestLink two = member(2, Secrets.NONE).start();

    assertRefused(one, two);
    assertThat(authEnableRefusal(one)).startsWith("members [2] are unreachable");
  }

  @Test
  void secretIsIntroducedOneNodeAtATime() throws Exception {
    TestLink one = member(1, optional("a")).start();
    TestLink two = member(2, Secrets.NONE).start();
    assertLinked(one, two);
    assertThat(authEnableRefusal(two))
        .startsWith("members [1, 2] accept unauthenticated peers")
        .contains("--cluster-secret-file");

    two = restart(two, member(2, required("a")));
    assertLinked(one, two);
    assertThat(authEnableRefusal(two)).startsWith("members [1] accept");
  }

  @Test
  void secretIsRotatedOneNodeAtATime() throws Exception {
    TestLink one = member(1, required("old")).start();
    TestLink two = member(2, required("old", "new")).start();
    assertLinked(one, two);

    one = restart(one, member(1, required("new", "old")));
    assertLinked(one, two);

    one = restart(one, member(1, required("new")));
    assertRefused(one, two);

    assertLinked(one, restart(two, member(2, required("new", "old"))));
  }

  @Test
  void enablingAuthenticationEndsUnprovenLinks() throws Exception {
    TestLink one = member(1, Secrets.security(Secrets.of("a"), true, authEnabled::get)).start();
    TestLink two = member(2, Secrets.NONE).start();
    assertLinked(one, two);

    authEnabled.set(true);

    assertRefused(one, two);
  }

  @Test
  void joinNeedsTheSecret() throws Exception {
    TestLink one = sole(required("a"));

    assertThat(join(Secrets.NONE).toString()).contains("node 1 requires the cluster secret");
    assertThat(join(required("b")).toString()).contains("does not accept the cluster secret");
    assertThat(one.notices).isEmpty();
    assertThat(join(required("a")).isDone()).isTrue();
  }

  @Test
  void soleMemberNeedsNoSecretButThenAcceptsNoPeers() throws Exception {
    AtomicBoolean replaying = new AtomicBoolean(true);
    TestLink one =
        sole(
            new PeerSecurity(
                null, false, MachineRandom.secure(), authEnabled::get, replaying::get));
    assertThat(join(Secrets.NONE).toString()).contains("starting");

    replaying.set(false);
    assertThat(join(Secrets.NONE).isDone()).isTrue();
    assertThat(authEnableRefusal(one)).isNull();

    authEnabled.set(true);
    assertThat(join(Secrets.NONE).toString()).contains("but no cluster secret");
  }

  @Test
  void nodeCertificatesReplaceTheSecret() throws Exception {
    PeerSecurity withUsers = Secrets.security(null, false, authEnabled::get);
    TestLink one = member(1, withUsers).tls(own(1, false)).start();
    TestLink two = member(2, withUsers).tls(own(2, true)).start();
    assertLinked(one, two);
    assertThat(authEnableRefusal(one)).startsWith("members [2] accept");

    authEnabled.set(true);
    two = restart(two, member(2, withUsers).tls(own(2, false)));

    assertLinked(one, two);
    assertThat(authEnableRefusal(one)).isNull();
  }

  @Test
  void externalCertificateAloneMakesAMemberOnlyAmongEquals() throws Exception {
    TestLink one = member(1, Secrets.NONE).tls(external(CallerRules.DEFAULT)).start();
    TestLink two = member(2, Secrets.NONE).tls(external(CallerRules.DEFAULT)).start();
    assertLinked(one, two);
    assertThat(authEnableRefusal(one)).startsWith("members [1, 2] accept");

    CallerRules operators = new CallerRules(true, Set.of("admin"), Set.of());
    assertRefused(restart(one, member(1, Secrets.NONE).tls(external(operators))), two);
  }

  @Test
  void unlistedNameNeedsTheSecret() throws Exception {
    CallerRules listed = new CallerRules(true, Set.of(), Set.of("web"));
    TestLink one = member(1, optional("a")).tls(external(listed)).start();
    TestLink two = member(2, Secrets.NONE).tls(external(listed)).start();
    until(() -> two.linkState(1).equals(REFUSED));

    assertLinked(one, restart(two, member(2, required("a")).tls(external(listed))));
  }

  /** The later connections resume the first one's TLS session. */
  @Test
  void proofHoldsOnResumedSessions() throws Exception {
    member(1, required("a")).tls(external(CallerRules.DEFAULT)).start();
    TestLink joiner =
        hosts
            .node(3, TestPorts.next())
            .secret(required("a"))
            .tls(external(CallerRules.DEFAULT))
            .start();

    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(join(joiner).isDone()).isTrue();
    }
  }

  @Test
  void dialerVerifiesTheHostName() throws Exception {
    NodeCertificate elsewhere = CA.issue("CN=127.0.0.1", Usage.BOTH, "dns:kv2").asNode();
    TestLink one = member(1, required("a")).tls(external(CallerRules.DEFAULT)).start();
    member(2, required("a"))
        .tls(new NettyLoop.Security(elsewhere, CallerRules.DEFAULT, false, true))
        .start();

    until(() -> one.linkState(2).contains("is valid for kv2, but not for 127.0.0.1"));
  }

  @Test
  void dialerWithoutTlsLearnsThatItsPeerRequiresIt() throws Exception {
    TestLink one = member(1, Secrets.NONE).start();
    member(2, Secrets.NONE).tls(external(CallerRules.DEFAULT)).start();

    until(() -> one.linkState(2).equals("TLS: the peer requires it"));
  }

  private Hosts.Host member(int id, PeerSecurity security) {
    return hosts.node(id, ports.get(id)).peers(ports).founder().secret(security);
  }

  private TestLink sole(PeerSecurity security) throws Exception {
    return hosts.node(1, ports.get(1)).data(founded(1)).secret(security).start();
  }

  private static TestLink restart(TestLink running, Hosts.Host next) throws Exception {
    running.close();
    return next.start();
  }

  private static NettyLoop.Security own(int id, boolean isOptional) {
    NodeCertificate own = TestCertificates.ofNode("node" + id, id);
    return new NettyLoop.Security(own, CallerRules.DEFAULT, isOptional, false);
  }

  private static NettyLoop.Security external(CallerRules rules) {
    NodeCertificate own = CA.issue("CN=node", Usage.BOTH, "ip:127.0.0.1").asNode();
    return new NettyLoop.Security(own, rules, false, true);
  }

  private Outcome<Bytes> join(PeerSecurity security) throws Exception {
    return join(hosts.node(3, TestPorts.next()).secret(security).start());
  }

  private Outcome<Bytes> join(TestLink joiner) throws Exception {
    long timeoutNanos = TestLink.PATIENCE_SECONDS * 1_000_000_000;
    Bytes request = Bytes.wrap(new byte[1]);
    return joiner.await((Consumer<Outcome<Bytes>> answer) ->
        joiner.transport.join(address(ports.get(1)), request, timeoutNanos, answer));
  }

  private static @Nullable String authEnableRefusal(TestLink node) throws Exception {
    return node.onLoop(node.transport::authEnableRefusal);
  }

  private void assertLinked(TestLink one, TestLink two) {
    hosts.deliver(one, 2, two);
    hosts.deliver(two, 1, one);
  }

  private static void assertRefused(TestLink one, TestLink two) {
    until(() -> one.linkState(2).equals(REFUSED));
    until(() -> two.linkState(1).equals(REFUSED));
  }
}
