package raftkv.service.activity;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.Refusal;
import raftkv.identity.Client;
import raftkv.raft.Bytes;
import raftkv.service.activity.Activity.Operation;
import raftkv.service.auth.AuditLog;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.ManualLoop;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Principal;

class ActivityTest {
  private static final long MS = 1_000_000;

  private final ManualLoop loop = new ManualLoop();
  private final Activity activity = new Activity(loop);
  private final List<String> log = new ArrayList<>();

  private record Caller(String user, Client client) implements Credentials {
    @Override
    public Principal principal(KvStateMachine machine) {
      return Principal.ANONYMOUS;
    }

    @Override
    public AuditLog.Subject subject() {
      return new AuditLog.Subject("M", user, client.host());
    }
  }

  @BeforeEach
  void start() {
    activity.start();
    activity.logSlowRequests(100 * MS, log::add);
  }

  private static Caller at(String host) {
    return new Caller("", new Client(host, 1));
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(ISO_8859_1));
  }

  private static KeyRange key(String key) {
    return KeyRange.only(bytes(key));
  }

  private void read(Caller caller, KeyRange range, long keys) {
    activity.count(Operation.READ, caller, range, keys, 0);
  }

  private Runnable begin(Caller caller, KeyRange range, long keys) {
    Measurement request = new Measurement();
    activity.begin(request, Operation.READ, caller, 0);
    request.setRange(range);
    request.touch(keys);
    return () -> activity.end(request, caller, 0, 0, null);
  }

  private void take(long millis, Runnable end) {
    loop.advance(millis * MS);
    end.run();
  }

  private List<String> prefixes(int depth) {
    return activity.report(depth, false).prefixes().stream()
        .map(row -> (row.name.folder() + " " + row.mainKey()).strip())
        .toList();
  }

  @Test
  void aRangeCountsInTheFolderThatHasAllItsKeys() {
    read(at("a"), key("/registry/configmaps/default/big"), 50);
    read(at("a"), KeyRange.between(bytes("/registry/pods/ns/p\0"), bytes("/registry/pods0")), 40);
    read(at("a"), KeyRange.prefix(bytes("/registry/nodes/")), 30);
    read(at("a"), KeyRange.between(bytes("x/1/a"), bytes("x/2/a")), 20);
    read(at("a"), KeyRange.between(bytes("y/"), null), 10);

    assertThat(prefixes(3))
        .containsExactly(
            "/registry/configmaps/default/ /registry/configmaps/default/big",
            "/registry/pods/",
            "/registry/nodes/",
            "x/",
            "");
    assertThat(prefixes(1)).containsExactly("/registry/", "x/", "");
  }

  @Test
  void connectionsOfOneUserAndHostAreOneClient() {
    read(new Caller("u", new Client("::1", 1)), key("k"), 2);
    read(new Caller("u", new Client("::1", 2)), key("k"), 1);
    read(new Caller("", Client.LOCAL), key("k"), 1);

    assertThat(activity.report(1, false).clients())
        .extracting(row -> row.name)
        .containsExactly(new Activity.Caller("u", "::1"));
    assertThat(activity.report(1, true).clients())
        .extracting(row -> row.name.address())
        .containsExactly("[::1]:1", "[::1]:2");
  }

  @Test
  void aHeavyClientStandsOutAmongAnyNumberOfOthersWithinTheStatedError() {
    long cost = Cost.ofRead(1_000, 0);
    for (int i = 0; i < 10_000; i++) {
      read(at("host" + i), key("folder" + i + "/k"), 1_000);
      if (i >= 5_000 && i % 25 == 0) {
        read(at("heavy"), key("heavy/" + i), 1_000);
      }
    }

    Activity.Report report = activity.report(1, false);
    assertThat(report.clients()).hasSize(HeavyHitters.CAPACITY);
    assertThat(report.prefixes()).hasSize(HeavyHitters.CAPACITY);
    assertThat(report.maxError()).isBetween(1L, report.total().cost() / HeavyHitters.CAPACITY);
    assertThat(report.clients().get(0).name.address()).isEqualTo("heavy");
    assertThat(report.clients().get(0).load.cost())
        .isBetween(200 * cost - report.maxError(), 200 * cost);
    assertThat(prefixes(1)).startsWith("heavy/");
  }

  @Test
  void samplingIsFairToAlternatingClients() {
    List<Caller> callers = List.of(at("even"), at("odd"));
    KeyRange key = key("k");
    for (int i = 0; i < 400_000; i++) {
      read(callers.get(i % 2), key, 1);
    }

    Activity.Report report = activity.report(1, false);
    assertThat(report.total().requests()).isEqualTo(400_000);
    assertThat(report.clients())
        .hasSize(2)
        .allSatisfy(
            row -> assertThat(row.load.requests()).isCloseTo(200_000, withinPercentage(10)));
  }

  @Test
  void loadIsForgottenAfterTwoPeriods() {
    read(at("a"), key("old/k"), 1);
    loop.advance(2 * Activity.PERIOD_NANOS - 1);
    read(at("a"), key("new/k"), 2);
    assertThat(prefixes(1)).containsExactly("new/ new/k", "old/ old/k");

    loop.advance(1);
    assertThat(prefixes(1)).containsExactly("new/ new/k");
    assertThat(activity.report(1, false).windowNanos()).isEqualTo(Activity.PERIOD_NANOS);

    read(at("a"), key("new/k"), 2);
    loop.advance(7 * Activity.PERIOD_NANOS);
    assertThat(prefixes(1)).isEmpty();
  }

  @Test
  void theCostliestRequestWinsOverTheManyThatWaitedForIt() {
    List<Runnable> victims = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      victims.add(begin(at("victim" + i), key("k" + i), 1));
    }
    loop.advance(200 * MS);
    victims.subList(0, 500).forEach(Runnable::run);
    take(60, begin(at("cause"), KeyRange.prefix(bytes("all/")), 99_992));
    victims.forEach(Runnable::run);
    loop.advance(SlowLog.INTERVAL_NANOS);

    assertThat(log)
        .containsExactly(
            "slow requests: most work #1: took=60.0ms work=50.0ms waited=10.0ms method=M"
                + " address=cause:1 keys=99992 request_bytes=0 response_bytes=0 prefix=\"all/\"",
            "slow requests: 1000 took at least 100 ms; longest wait: took=260.0ms work=0.0ms"
                + " waited=260.0ms method=M address=victim500:1 keys=1 request_bytes=0"
                + " response_bytes=0 key=\"k500\"");
  }

  @Test
  void oneBusyClientDoesNotHideTheNext() {
    for (int i = 0; i < 10; i++) {
      take(100, begin(at("first"), key("a/" + i), 50_000 + i));
      take(100, begin(at("other" + i), key("b"), 10_000 + i));
    }
    loop.advance(SlowLog.INTERVAL_NANOS);

    assertThat(log).hasSize(SlowLog.MAX_CAUSES + 1);
    assertThat(log.get(0)).contains("address=first:1", "key=\"a/9\"");
    assertThat(log.get(1)).contains("address=other9:1");
    assertThat(log.get(2)).contains("address=other8:1");
  }

  @Test
  void anIntervalWithoutASlowRequestLogsNothingAndLeavesNothing() {
    take(99, begin(at("cause"), KeyRange.ALL, 100_000));
    loop.advance(SlowLog.INTERVAL_NANOS);
    assertThat(log).isEmpty();

    Measurement refused = new Measurement();
    activity.begin(refused, Operation.WRITE, at("victim"), 0);
    take(100, () -> activity.end(refused, at("victim"), 0, 0, Refusal.overloaded("test")));
    loop.advance(SlowLog.INTERVAL_NANOS);
    assertThat(log)
        .singleElement()
        .asString()
        .contains("1 took", "no request to this node did much work", "error=OVERLOADED");
  }

  @Test
  void theWaitBeforeTheRequestLayerCounts() {
    Measurement request = new Measurement();
    activity.begin(request, Operation.READ, at("victim"), 2_000_000_000);
    take(1, () -> activity.end(request, at("victim"), 0, 0, null));
    loop.advance(SlowLog.INTERVAL_NANOS);

    assertThat(log).singleElement().asString().contains("took=2001.0ms", " queued=2000.0ms ");
  }

  @Test
  void keysAreEscapedAndCutAndCanBeRemoved() {
    Caller caller = new Caller("x response_bytes=1\n", new Client("h", 1));
    KeyRange range = KeyRange.between(bytes("secret\"\n\u00ff"), bytes("secret" + "z".repeat(300)));
    take(100, begin(caller, range, 1));
    loop.advance(SlowLog.INTERVAL_NANOS);

    assertThat(log.get(0))
        .contains(" user=\"x\\x20response_bytes=1\\x0a\" ")
        .endsWith(" from=\"secret\\x22\\x0a\\xff\" to=\"secret" + "z".repeat(250) + "\"...");
    assertThat(LogFields.withoutKeys(log.get(0) + "\nnext line\n"))
        .doesNotContain("secret")
        .endsWith(" response_bytes=0\nnext line\n");
  }
}
