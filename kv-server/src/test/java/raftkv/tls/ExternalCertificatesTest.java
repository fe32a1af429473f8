package raftkv.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.identity.CallerIdentity;
import raftkv.identity.CallerIdentity.Access;
import raftkv.raft.NodeId;
import raftkv.tls.ExternalCa.Issued;
import raftkv.tls.ExternalCa.Template;
import raftkv.tls.ExternalCa.Usage;

/** What a node accepts as its own certificate, and whom it sees in those of others. */
final class ExternalCertificatesTest {
  private static final ExternalCa CA = ExternalCa.root("root").intermediate("intermediate");
  private static final Issued NODE =
      CA.issue("CN=kv1", Usage.BOTH, "dns:KV1", "dns:*.pods.test", "ip:10.0.0.1", "ip:::1");
  private static final Instant SOON = Instant.parse("2100-01-01T00:00:00Z");
  private static final Instant LATER = Instant.parse("2200-01-01T00:00:00Z");

  @TempDir Path directory;

  @Test
  void rootOrIntermediateMayBeTrusted() throws Exception {
    TlsFiles files = NODE.write(directory);
    assertThat(read(files).isExternal()).isTrue();

    PemFiles.writeCertificates(files.certificate(), List.of(NODE.leaf()));
    assertThatThrownBy(() -> read(files)).hasMessageContaining("an intermediate CA is missing");

    PemFiles.writeCertificates(files.authorities(), List.of(NODE.chain().get(1)));
    assertThat(read(files).chain()).containsExactly(NODE.leaf());
  }

  @Test
  void nodeNeedsBothUsagesAndItsHost() {
    assertRefused(CA.issue("CN=a", Usage.SERVER, "dns:kv1"), "serverAuth and clientAuth");
    assertRefused(CA.issue("CN=a", Usage.CLIENT, "dns:kv1"), "serverAuth and clientAuth");
    assertRefused(CA.issue("CN=a", Usage.BOTH, "dns:kv2"), "valid for kv2, but not for this node");
    assertRefused(CA.issue("CN=kv1", Usage.BOTH), "valid for no host");
  }

  @Test
  void onlyACertificateThatIsNotValidYetIsATemporaryFault() {
    Instant past = Instant.parse("2021-01-01T00:00:00Z");
    Supplier<Template> leaf = () -> Template.leaf("CN=a", Usage.BOTH, "dns:kv1");

    assertThat(isTemporary(CA.issue(leaf.get().from(SOON)))).isTrue();
    assertThat(isTemporary(CA.intermediate(Template.ca("x").from(SOON)).issue(leaf.get())))
        .isTrue();
    assertThat(isTemporary(ExternalCa.root(Template.ca("x").from(SOON)).issue(leaf.get())))
        .isTrue();
    assertThat(isTemporary(CA.issue(leaf.get().until(past)))).isFalse();
    assertThat(isTemporary(ExternalCa.root(Template.ca("x").until(past)).issue(leaf.get())))
        .isFalse();
  }

  private boolean isTemporary(Issued issued) {
    return catchThrowableOfType(TlsFault.class, () -> read(issued.write(directory))).isTemporary();
  }

  @Test
  void unusableChainIsRefusedWithItsReason() {
    Template leaf = Template.leaf("CN=a", Usage.BOTH, "dns:kv1");
    Template expired = Template.ca("old").until(Instant.parse("2021-01-01T00:00:00Z"));
    Template forServers = Template.ca("servers").usage(Usage.SERVER);

    assertRefused(ExternalCa.root(expired).issue(leaf), "CA certificate 'CN=old' expired at 2021");
    assertRefused(CA.intermediate(forServers).issue(leaf), "extended key usage clientAuth");
    assertRefused(CA.issue(leaf.keyUsage(2)), "lacks the key usage digitalSignature");
    assertRefused(
        CA.issue(leaf.keyUsage(0).extension("2a0304", true, ExternalCa.hex("0500"))),
        "critical extension");
  }

  @Test
  void expiryIsTheEarliestInTheChain() {
    for (int first = 0; first < 3; first++) {
      Issued issued =
          ExternalCa.root(Template.ca("root").until(first == 0 ? SOON : LATER))
              .intermediate(Template.ca("intermediate").until(first == 1 ? SOON : LATER))
              .issue(Template.leaf("CN=a", Usage.BOTH).until(first == 2 ? SOON : LATER));

      assertThat(issued.asNode().end()).isEqualTo(SOON);
    }
  }

  @Test
  void replacedAndUnrelatedCasDoNotShortenTheExpiry() {
    ExternalCa root = ExternalCa.root(Template.ca("root").until(SOON));
    ExternalCa other = ExternalCa.root(Template.ca("other").until(SOON));
    X509Certificate renewed = root.certify(root, Template.ca("root").until(LATER));
    X509Certificate crossSigned = other.certify(root, Template.ca("root"));
    Issued issued = root.issue("CN=a", Usage.BOTH);
    List<X509Certificate> chain = List.of(issued.leaf(), crossSigned, root.certificate());
    List<X509Certificate> trusted =
        List.of(
            other.certificate(),
            root.certificate(),
            renewed,
            ExternalCa.root("root").certificate());

    assertThat(new NodeCertificate(issued.key(), chain, trusted, null).end()).isEqualTo(LATER);
  }

  /** Clients that trust only the root depend on the intermediate that the node presents. */
  @Test
  void presentedIntermediateCountsEvenIfItsRenewalIsTrusted() {
    ExternalCa root = ExternalCa.root("root");
    ExternalCa old = root.intermediate(Template.ca("intermediate").until(SOON));
    Issued issued = old.issue("CN=a", Usage.BOTH);
    List<X509Certificate> trusted = List.of(root.certify(old, Template.ca("intermediate")));

    assertThat(new NodeCertificate(issued.key(), issued.chain(), trusted, null).firstToExpire())
        .isEqualTo(old.certificate());
  }

  @Test
  void reversedChainIsExplained() {
    List<X509Certificate> reversed = List.of(NODE.chain().get(1), NODE.leaf());

    assertRefused(new Issued(NODE.key(), reversed, NODE.root()), "must come first");
  }

  @Test
  void malformedUriDoesNotSelectTheOtherMode() {
    Issued mistyped = CA.issue("CN=a", Usage.BOTH, "dns:kv1", "uri:raftkv://c/nodes/1");

    assertRefused(mistyped, "needs raftkv://CLUSTER/node/1");
  }

  @ParameterizedTest
  @CsvSource({
    "kv1, true",
    "Kv1., true",
    "kv10, false",
    "a.pods.test, true",
    "pods.test, false",
    "a.b.pods.test, false",
    "10.0.0.1, true",
    "10.0.0.2, false",
    "::1, true",
    "0:0::1%lo, true",
    "::2, false"
  })
  void hostsMatchByNameWildcardOrAddress(String host, boolean isCovered) {
    assertThat(HostNames.of(NODE.leaf()).covers(host)).isEqualTo(isCovered);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "CN=web,O=system:masters | web",
        "CN=web+O=team           | web",
        "CN=a\\,CN\\=root        | a,CN=root",
        "O=CN\\=root             |",
        "CN=web,CN=root          |",
        "CN=web+CN=root          |"
      })
  void userIsTheSingleCommonName(String subject, String user) {
    assertThat(caller(CallerRules.DEFAULT, subject).user()).isEqualTo(user);
  }

  @Test
  void urisOfAnExternalCaMeanNothing() {
    CallerRules rules = new CallerRules(true, Set.of("admin"), Set.of());
    for (String uri : List.of("uri:raftkv://raftkv/operator/root", "uri:raftkv://raftkv/node/2")) {
      CallerIdentity caller =
          rules.callerOf(CA.issue("CN=web", Usage.CLIENT, uri).leaf(), NODE.asNode());

      assertThat(caller.user()).isEqualTo("web");
      assertThat(caller.access()).isEqualTo(Access.CLIENT);
      assertThat(caller.isProvenMember()).isFalse();
    }
  }

  @Test
  void optionsDecideTheAccess() {
    CallerRules listed = new CallerRules(true, Set.of("admin"), Set.of("web"));

    assertThat(caller(CallerRules.DEFAULT, "CN=web").access()).isEqualTo(Access.IMPLICIT_OPERATOR);
    assertThat(caller(listed, "CN=admin").access()).isEqualTo(Access.NAMED_OPERATOR);
    assertThat(caller(listed, "CN=web").access()).isEqualTo(Access.CLIENT);
    assertThat(caller(listed, "CN=Web").access()).isEqualTo(Access.NONE);
    assertThat(caller(listed, "O=web").access()).isEqualTo(Access.NONE);
    assertThat(caller(listed, "CN=kv1").access()).isEqualTo(Access.NONE);
    assertThat(listed.callerOf(NODE.leaf(), NODE.asNode()).access()).isEqualTo(Access.CLIENT);
  }

  @Test
  void optionalCertificatesNameOperatorsButNoUsers() {
    CallerRules rules = new CallerRules(false, Set.of("admin"), Set.of());
    CallerIdentity anonymous = rules.callerOf(null, NODE.asNode());

    assertThat(caller(rules, "CN=root").user()).isNull();
    assertThat(caller(rules, "CN=admin").isNamedOperator()).isTrue();
    assertThat(caller(rules, "CN=admin").user()).as("else anonymous with users").isEqualTo("admin");
    assertThat(anonymous.access()).isEqualTo(Access.CLIENT);
    assertThat(anonymous.mayBeMember()).isFalse();
  }

  @Test
  void subjectCannotForgeALogLine() {
    assertThat(caller(CallerRules.DEFAULT, "CN=a\\0ab").toString()).doesNotContain("\n");
  }

  private static CallerIdentity caller(CallerRules rules, String subject) {
    return rules.callerOf(CA.issue(subject, Usage.CLIENT).leaf(), NODE.asNode());
  }

  private void assertRefused(Issued issued, String words) {
    assertThatThrownBy(() -> read(issued.write(directory))).hasMessageContaining(words);
  }

  private static NodeCertificate read(TlsFiles files) throws TlsFault {
    return files.read(new NodeId(1), "kv1");
  }
}
