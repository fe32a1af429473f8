package raftkv.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static raftkv.tls.ExternalCa.Template.ca;
import static raftkv.tls.ExternalCa.hex;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.tls.ExternalCa.Issued;
import raftkv.tls.ExternalCa.Template;
import raftkv.tls.ExternalCa.Usage;

/** What a CA's own certificate restricts is enforced wherever that CA is in the chain. */
final class CaRestrictionsTest {
  private static final String OK = "accepted";
  private static final Instant PAST = Instant.parse("2021-01-01T00:00:00Z");
  private static final Instant FUTURE = Instant.parse("2998-01-01T00:00:00Z");
  private static final ExternalCa ROOT = ExternalCa.root("root");

  static Stream<Arguments> restrictions() {
    return Stream.of(
        arguments(ca("x").keyUsage(5).usage(Usage.BOTH).pathLength(0), OK),
        arguments(ca("x").extension("2a0304", false, hex("0500")), OK),
        arguments(ca("x").extension("551d25", false, hex("30060604551d2500")), OK),
        arguments(ca("x").until(PAST), "CA certificate 'CN=x' expired at 2021-01-01"),
        arguments(ca("x").from(FUTURE), "CA certificate 'CN=x' is not valid until 2998"),
        arguments(ca("x").keyUsage(0), "'CN=x' lacks the key usage keyCertSign"),
        arguments(ca("x").extension("551d13", true, hex("3000")), "CA:TRUE"),
        arguments(Template.leaf("CN=x", Usage.BOTH), "CA:TRUE"),
        arguments(ca("x").extension("2a0304", true, hex("0500")), "critical extension 1.2.3.4"),
        arguments(ca("x\\0ay").until(PAST), "'CN=x?y' expired"));
  }

  @ParameterizedTest(name = "{index}: {1}")
  @MethodSource
  void restrictions(Template ca, String expected) {
    for (NodeCertificate holder : inEachPosition(ca, "dns:kv1")) {
      assertThat(List.of(asServer(holder), asClient(holder)))
          .allSatisfy(verdict -> assertThat(verdict).contains(expected));
    }
  }

  @Test
  void extendedKeyUsageOfACaLimitsItsCertificates() {
    for (NodeCertificate holder : inEachPosition(ca("x").usage(Usage.SERVER), "dns:kv1")) {
      assertThat(asServer(holder)).isEqualTo(OK);
      assertThat(asClient(holder)).contains("'CN=x' lacks the extended key usage clientAuth");
    }
    for (NodeCertificate holder : inEachPosition(ca("x").usage(Usage.CLIENT), "dns:kv1")) {
      assertThat(asServer(holder)).contains("'CN=x' lacks the extended key usage serverAuth");
      assertThat(asClient(holder)).isEqualTo(OK);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "true,  dns:a.test,             dns:a.test,               true",
    "true,  dns:a.test,             dns:KV1.A.test,           true",
    "true,  dns:a.test,             dns:kv1a.test,            false",
    "true,  dns:a.test,             dns:a.test dns:b.test,    false",
    "true,  dns:a.test,             dns:a.test ip:10.0.0.1,   true",
    "true,  dns:.a.test,            dns:kv1.a.test,           true",
    "true,  dns:.a.test,            dns:a.test,               false",
    "false, dns:a.test,             dns:kv1.a.test,           false",
    "false, dns:a.test,             dns:kv1.a.test.,          false",
    "false, dns:a.test,             dns:b.test,               true",
    "false, dns:kv1.a.test,         dns:*.a.test,             false",
    "true,  ip:10.0.0.0/255.0.0.0,  ip:10.200.0.1,            true",
    "true,  ip:10.0.0.0/255.0.0.0,  ip:11.0.0.1,              false",
    "true,  ip:10.0.0.0/255.0.0.0,  ip:::1,                   false",
    "false, ip:fd00::/ff00::,       ip:fd12::1,               false",
    "true,  email:a.test,           email:ann@a.test,         true",
    "true,  email:ann@a.test,       email:bob@a.test,         false",
    "true,  uri:prod,               uri:raftkv://prod/node/1, true",
    "true,  uri:prod,               uri:raftkv://test/node/1, false",
    "false, uri:prod,               uri:https://u@prod:1/,    false",
    "false, uri:prod,               uri:urn:a:b,              false"
  })
  void nameConstraints(boolean isPermitted, String constraint, String names, boolean isAccepted) {
    Template ca = ca("x").constraint(isPermitted, false, constraint);
    for (NodeCertificate holder : inEachPosition(ca, names.split(" "))) {
      assertThat(asClient(holder)).contains(isAccepted ? OK : "'CN=x' has name constraints");
    }
  }

  @Test
  void dnsConstraintOfARootDoesNotApplyToUserNames() {
    ExternalCa root = ExternalCa.root(ca("x").constraint(true, true, "dns:a.test"));

    assertThat(asClient(root.issue("CN=web", Usage.CLIENT).asNode())).isEqualTo(OK);
  }

  @Test
  void criticalConstraintOnSubjectsIsNeverIgnored() {
    for (NodeCertificate holder : inEachPosition(ca("x").constraint(true, true, "dn:O=other"))) {
      assertThat(asClient(holder)).contains("name constraints");
    }
  }

  @Test
  void pathLengthOfARootCountsIntermediates() {
    ExternalCa first = ExternalCa.root(ca("x").pathLength(1)).intermediate("first");

    assertThat(asClient(leafOf(first).asNode())).isEqualTo(OK);
    assertThat(asClient(leafOf(first.intermediate("second")).asNode())).contains("at most 1");
  }

  @Test
  void onlyARootMayHaveVersion1() {
    Template old = new Template("CN=x");

    assertThat(asClient(leafOf(ExternalCa.root(old)).asNode())).isEqualTo(OK);
    assertThat(asClient(leafOf(ROOT.intermediate(old)).asNode())).contains("CA:TRUE");
  }

  @Test
  void trustedLeafExpiresToo() {
    Issued valid = leafOf(ROOT);
    Issued expired = ROOT.issue(Template.leaf("CN=web", Usage.BOTH).until(PAST));

    assertThat(asClient(trusting(valid, valid.leaf()))).isEqualTo(OK);
    assertThat(asClient(trusting(expired, expired.leaf()))).contains("'CN=web' expired");
  }

  @Test
  void renewedRootCountsBesideItsExpiredCertificate() {
    ExternalCa root = ExternalCa.root(ca("x").until(PAST));
    X509Certificate renewed = root.certify(root, ca("x"));
    X509Certificate namesake = ExternalCa.root("x").certificate();
    Issued leaf = leafOf(root);

    assertThat(asClient(trusting(leaf, root.certificate(), renewed))).isEqualTo(OK);
    assertThat(asClient(trusting(leaf, renewed, root.certificate()))).isEqualTo(OK);
    assertThat(asClient(trusting(leaf, namesake, root.certificate()))).contains("expired");
    Issued bringingItsOwn = new Issued(leaf.key(), List.of(leaf.leaf(), renewed), leaf.root());
    assertThat(asClient(bringingItsOwn.asNode())).contains("expired");
  }

  @Test
  void onePathThroughACrossSignedCaIsEnough() {
    ExternalCa old = ExternalCa.root(ca("old").until(PAST));
    ExternalCa shared = old.intermediate("shared");
    Issued leaf = leafOf(shared);
    List<X509Certificate> both =
        List.of(leaf.leaf(), shared.certificate(), ROOT.certify(shared, ca("shared")));
    Issued crossSigned = new Issued(leaf.key(), both, leaf.root());

    assertThat(asClient(trusting(crossSigned, old.certificate(), ROOT.certificate())))
        .isEqualTo(OK);
    assertThat(asClient(trusting(leaf, old.certificate(), ROOT.certificate()))).contains("expired");
  }

  /** An unbounded search would try 20! paths. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void certificatesThatAllSignEachOtherAreRefused() {
    ExternalCa loop = ExternalCa.root("loop");
    Issued leaf = leafOf(loop);
    List<X509Certificate> chain = new ArrayList<>(leaf.chain());
    Stream.generate(() -> loop.certify(loop, ca("loop"))).limit(20).forEach(chain::add);

    assertThat(asClient(new Issued(leaf.key(), chain, ROOT.certificate()).asNode()))
        .contains("unknown CA, 'CN=loop'");
  }

  /** Leaves of this CA as a root, as an intermediate, and as a trusted intermediate. */
  private static List<NodeCertificate> inEachPosition(Template ca, String... names) {
    Issued ofRoot = ExternalCa.root(ca).issue("CN=web", Usage.BOTH, names);
    Issued ofIntermediate = ROOT.intermediate(ca).issue("CN=web", Usage.BOTH, names);
    return List.of(
        ofRoot.asNode(),
        ofIntermediate.asNode(),
        trusting(ofIntermediate, ofIntermediate.chain().get(1)));
  }

  private static Issued leafOf(ExternalCa ca) {
    return ca.issue("CN=web", Usage.BOTH);
  }

  private static NodeCertificate trusting(Issued issued, X509Certificate... trusted) {
    return new NodeCertificate(issued.key(), issued.chain(), List.of(trusted), null);
  }

  private static String asServer(NodeCertificate holder) {
    return verdict(holder.node(null, null), holder, true);
  }

  private static String asClient(NodeCertificate holder) {
    return verdict(holder.callers(), holder, false);
  }

  private static String verdict(IdentityCheck check, NodeCertificate holder, boolean ofServer) {
    try {
      check.recheck(holder.chain().toArray(new X509Certificate[0]), ofServer);
      return OK;
    } catch (CertificateException refused) {
      return String.valueOf(refused.getMessage());
    }
  }
}
