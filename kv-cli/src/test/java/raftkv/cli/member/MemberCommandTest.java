package raftkv.cli.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static raftkv.proto.kv.v1.MemberRole.MEMBER_ROLE_LEARNER;
import static raftkv.proto.kv.v1.MemberRole.MEMBER_ROLE_REPLICA;
import static raftkv.proto.kv.v1.MemberRole.MEMBER_ROLE_VOTER;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.client.fake.FakeCluster;
import raftkv.client.fake.FakeMembership;
import raftkv.client.fake.FakeNode;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;

/** The command member, and what the other cluster commands make of members that do not vote. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MemberCommandTest {
  private final CallFixture fixture = new CallFixture();
  private final FakeCluster cluster = fixture.cluster();
  private final FakeMembership membership = cluster.membership();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void listShowsRolesAndProgress() {
    membership.put(4, "kv4:9001", MEMBER_ROLE_LEARNER);
    membership.put(5, "kv5:9001", MEMBER_ROLE_REPLICA);
    membership.report(4, member -> member.setSnapshotBytes(2 << 20).setSnapshotSentBytes(1 << 19));

    assertThat(fixture.callAt(2, "member", "list").out())
        .containsPattern("NODE +ENDPOINT +ROLE +LINK +MATCH +LAG +NOTE")
        .containsPattern("1 +node1.internal:\\d+ +leader +up")
        .containsPattern("4 +kv4:9001 +learner .* receiving a snapshot: 25% of 2")
        .containsPattern("5 +kv5:9001 +replica")
        .endsWith("configuration 2: 3 voters, 1 more may fail\n");
    assertThat(fixture.call("member", "list", "-o", "json").out())
        .startsWith("{\"configuration_index\":2,\"from_leader\":true,\"voters\":3,")
        .contains("{\"node_id\":5,\"endpoint\":\"kv5:9001\",\"role\":\"replica\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "json"})
  void membersIsAnAliasOfList(String format) {
    membership.put(4, "kv4:9001", MEMBER_ROLE_REPLICA);

    Call alias = fixture.callAt(2, "members", "-o", format);

    assertThat(alias.out()).contains("replica");
    assertThat(alias).isEqualTo(fixture.callAt(2, "member", "list", "-o", format));
  }

  @Test
  void listWithoutLeaderShowsWhatANodeKnows() {
    cluster.lead(0, 2);

    Call list = fixture.call("member", "list", "--timeout", "300ms");

    assertThat(list.code()).isEqualTo(3);
    assertThat(list.out()).endsWith("configuration 0: 3 voters\n");
    assertThat(list.err()).contains("cannot ask the leader", "this is what node");
  }

  @Test
  void addWaitsForThePromotionAndWarnsOfAnEvenNumber() {
    CompletableFuture<Call> running = startAdding();
    assertThat(running).isNotDone();

    membership.put(4, "kv4:9001", MEMBER_ROLE_VOTER);
    Call add = running.join();

    assertThat(add.code()).isZero();
    assertThat(add.out()).isEqualTo("node 4 is a voter\n");
    assertThat(add.err())
        .contains("node 4: catching up (lag 0)", "4 voters tolerate no more failures than 3");
  }

  @Test
  void addEndsIfTheLearnerIsRemovedMeanwhile() {
    CompletableFuture<Call> running = startAdding();

    membership.remove(4);

    assertThat(running.join().code()).isEqualTo(1);
    assertThat(running.join().err()).contains("was removed while it was catching up");
  }

  /** Returns once the command has polled the learner's progress. */
  private CompletableFuture<Call> startAdding() {
    CompletableFuture<Call> running =
        CompletableFuture.supplyAsync(() -> fixture.call("member", "add", "4=kv4:9001"));
    await().atMost(Duration.ofSeconds(30)).until(() -> membership.listings() >= 3);
    return running;
  }

  @Test
  void timeoutWhileCatchingUpSaysThatTheChangeStands() {
    membership.put(4, "kv4:9001", MEMBER_ROLE_LEARNER);
    membership.report(4, member -> member.setReachable(false));
    assertThat(fixture.call("member", "add", "4=kv4:9001", "--no-wait").code()).isZero();

    Call add = fixture.timeOutAfter("waiting for a connection", "member add 4=kv4:9001");

    assertThat(add.code()).isEqualTo(3);
    assertThat(add.out()).isEqualTo("node 4 is a learner\n");
    assertThat(add.err()).contains("change is committed", "waiting for a connection to kv4:9001");
  }

  @Test
  void replicaIsNoVoterUntilItIsPromoted() {
    Call add = fixture.call("member", "add", "4=kv4:9001", "--replica");
    Call promote = fixture.call("member", "promote", "4", "-o", "json");

    assertThat(add.out()).isEqualTo("node 4 is a replica\n");
    assertThat(add.err()).isEmpty();
    assertThat(promote.out())
        .startsWith(
            "{\"node_id\":4,\"changed\":true,\"role\":\"voter\",\"configuration_index\":2,"
                + "\"voters\":4,");
  }

  @Test
  void removePrintsTheNewEndpointsAndCanBeRepeated() {
    fixture.call("member", "replace", "1=a:1");
    fixture.call("member", "replace", "2=http://b:2");

    Call first = fixture.call("member", "remove", "3");
    Call again = fixture.call("member", "remove", "3", "--if-index", "2");

    assertThat(first.out()).isEqualTo("node 3 was removed\nendpoints: a:1,b:2\n");
    assertThat(again.out()).startsWith("node 3 is not a member\n");
    assertThat(again.code()).isZero();
  }

  @Test
  void removePrintsTheAddressesForClients() {
    membership.report(1, one -> one.setEndpoint("private1:1").setClientEndpoint("public1:1"));
    membership.report(2, two -> two.setEndpoint("kv2:2"));

    assertThat(fixture.call("member", "remove", "3").out())
        .endsWith("endpoints: public1:1,kv2:2\n");
  }

  @Test
  void removalWhoseResponseIsLostIsReportedAsDone() {
    cluster.node(1).next(Treatment.applyAndCrash());

    assertThat(fixture.call("member", "remove", "1").out()).startsWith("node 1 was removed\n");
  }

  @Test
  void changeBasedOnAnOldListIsNotMade() {
    membership.remove(3);

    Call remove = fixture.call("member", "remove", "2", "--if-index", "0");

    assertThat(remove.code()).isEqualTo(1);
    assertThat(remove.err()).contains("MEMBERS_CHANGED", "Hint: check 'kv-cli member list'");
    assertThat(membership.members()).hasSize(2);
  }

  @Test
  void refusedChangeShowsItsWholeExplanation() {
    String reason = "LAST_VOTER" + "_X".repeat(100);
    cluster
        .node(1)
        .next(Treatment.refuse(Refusal.of(Code.FAILED_PRECONDITION, reason, "NOT_APPLIED")));

    Call remove = fixture.call("member", "remove", "2");

    assertThat(remove.code()).isEqualTo(5);
    assertThat(remove.err()).contains("member: failed: " + reason + ", told to answer " + reason);
  }

  @ParameterizedTest
  @CsvSource({
    "member, ACTION",
    "member add 4, expected ID=HOST:PORT",
    "member add 0=a:1, invalid node id '0'",
    "member add 4=kv4, needs a port",
    "member remove, invalid node id ''",
    "member remove 256, from 1 to 255",
    "member remove 4=a:1, invalid node id",
    "member remove 4 --replica, --replica applies to",
    "member remove 4 --if-index -1, invalid --if-index",
    "member list 4, takes no member",
    "status --discover --port 1, cannot be combined with --discover"
  })
  void mistakeIsRefusedBeforeAnythingIsSent(String words, String expected) {
    Call call = fixture.call(words.split(" "));

    assertThat(call.code()).isEqualTo(2);
    assertThat(call.err()).contains(expected);
    assertThat(membership.listings()).isZero();
  }

  @Test
  void replicaIsHealthyButALearnerIsNotYet() {
    FakeNode four = cluster.startNode();
    membership.put(4, four.endpoint(), MEMBER_ROLE_REPLICA);
    Call withReplica = fixture.call("status", "--wait", "healthy");
    membership.put(4, four.endpoint(), MEMBER_ROLE_LEARNER);
    Call withLearner = fixture.call("status", "--wait", "healthy", "--timeout", "300ms");

    assertThat(withReplica.code()).isZero();
    assertThat(withReplica.out()).contains(" replica ").doesNotContain("does not count");
    assertThat(withLearner.code()).isEqualTo(3);
  }

  @Test
  void removedNodeIsShownButNeitherAwaitedNorCompared() {
    fixture.call("put", "k", "v");
    membership.remove(3);
    cluster.node(3).lagBy(1);
    cluster.diverge(3);

    Call status = fixture.call("status", "--wait", "healthy");
    Call hash = fixture.call("hash");

    assertThat(status.code()).isZero();
    assertThat(status.out()).containsPattern("3 +localhost:\\d+ +removed ");
    assertThat(hash.code()).isZero();
    assertThat(hash.out()).contains("removed").endsWith("equal at index 1\n");
    assertThat(fixture.callAt(3, "hash").code()).isEqualTo(3);
    assertThat(fixture.timeOutAfter("timed out waiting:", 3, "status --wait leader").err())
        .contains("all queried nodes were removed");
  }

  @Test
  void snapshotSkipsARemovedNode() {
    fixture.call("put", "k", "v");
    membership.remove(3);

    Call snapshot = fixture.call("snapshot");

    assertThat(snapshot.code()).isZero();
    assertThat(snapshot.out()).contains(cluster.node(3).endpoint()).endsWith(" removed\n");
    assertThat(fixture.callAt(3, "snapshot").code()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"hash", "snapshot"})
  void memberThatDiscoveryCannotReachIsReported(String command) {
    cluster.publishEndpoints();
    fixture.call("put", "k", "v");
    Map<String, String> discovering =
        Map.of("KV_ENDPOINTS", cluster.node(1).endpoint(), "KV_DISCOVER", "true");
    assertThat(fixture.call(discovering, command).code()).isZero();
    cluster.node(3).stop();

    Call partial = fixture.call(discovering, command);

    assertThat(partial.code()).isEqualTo(3);
    assertThat(partial.out()).containsPattern("3 +" + cluster.node(3).endpoint() + " .*NOT_CONN");
  }

  @Test
  void withDiscoveryTheClusterIsNotHealthyUntilEveryMemberResponds() {
    cluster.publishEndpoints();
    cluster.node(3).stop();
    Map<String, String> discovering =
        Map.of("KV_ENDPOINTS", cluster.node(1).endpoint(), "KV_DISCOVER", "true");
    CompletableFuture<Call> waiting =
        CompletableFuture.supplyAsync(
            () -> fixture.call(discovering, "status", "--wait", "healthy", "--timeout", "50s"));

    Call impatient = fixture.call(discovering, "status", "--wait", "healthy", "--timeout", "1s");
    assertThat(impatient.code()).isEqualTo(3);
    assertThat(waiting).isNotDone();

    cluster.node(3).restart();
    assertThat(waiting.join().code()).isZero();
    assertThat(waiting.join().out()).hasLineCount(4).doesNotContain("*");
  }

  @Test
  void statusTellsASilentMemberFromOneThatWasNotAsked() {
    cluster.publishEndpoints();
    cluster.node(3).stop();
    String endpoints = cluster.node(1).endpoint() + "," + cluster.node(3).endpoint();

    assertThat(fixture.call(Map.of("KV_ENDPOINTS", endpoints), "status").out())
        .containsPattern("2\\* .* not asked;")
        .containsPattern("3\\* .* no answer;");
  }

  @Test
  void discoveryFindsALeaderThatIsNotAmongTheEndpoints() {
    cluster.publishEndpoints();
    fixture.call("put", "k", "v");
    Map<String, String> follower = Map.of("KV_ENDPOINTS", cluster.node(2).endpoint());
    Map<String, String> discovering =
        Map.of("KV_ENDPOINTS", cluster.node(2).endpoint(), "KV_DISCOVER", "true");

    assertThat(fixture.call(follower, "upgrade").out())
        .contains("only node 1 can tell", "--discover");
    assertThat(fixture.call(follower, "status").out()).contains("not asked; as node 2 sees it");
    assertThat(fixture.call(discovering, "status").out()).hasLineCount(4).doesNotContain("*");
    assertThat(fixture.call(follower, "hash", "--discover").out()).hasLineCount(5);
  }
}
