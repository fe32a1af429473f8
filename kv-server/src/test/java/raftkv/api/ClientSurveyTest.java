package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.kv.v1.ClientRow;
import raftkv.proto.kv.v1.ClientsRequest;
import raftkv.proto.kv.v1.ClientsResponse;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.WatchedKeys;

class ClientSurveyTest {
  private static final int ALL = 1_000_000;

  private final ServiceFixture service = new ServiceFixture().atNewestLevel();

  @AfterEach
  void close() {
    service.close();
  }

  private EtcdWatchClient client(int toRead) {
    return new EtcdWatchClient(service.channel, toRead, new Metadata());
  }

  private static WatchCreateRequest.Builder range(String from, String to) {
    return WatchCreateRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(from))
        .setRangeEnd(ByteString.copyFromUtf8(to));
  }

  private ClientsResponse watching(String key) {
    return service.cluster.clients(
        ClientsRequest.newBuilder().setWatching(ByteString.copyFromUtf8(key)).build());
  }

  private List<String> states(String key) {
    return watching(key).getRowsList().stream().map(ClientRow::getState).toList();
  }

  private void put(String key) {
    service.kv.put(PutRequest.newBuilder().setKey(key).setValue("v").build());
  }

  @Test
  void listsTheOpenWatchesThatCoverAKey() {
    EtcdWatchClient client = client(ALL);
    client.create(range("a/b", "")).create(range("a/", "a0")).create(range("a", "c"));
    client.create(range("a/", "")).create(range("a", "a/b")).create(range("a", "z"));
    client.cancel(5);
    client(ALL).create(range("a/b", "")).call.cancel("gone", null);

    assertThat(watching("a/b").getRowsList())
        .flatExtracting(ClientRow::getKeysList)
        .extracting(
            WatchedKeys::getKind,
            keys -> keys.getFrom().toStringUtf8(),
            keys -> keys.getTo().toStringUtf8())
        .containsExactlyInAnyOrder(
            tuple("key", "a/b", ""), tuple("prefix", "a/", ""), tuple("range", "a", "c"));
  }

  @Test
  void aClientThatStopsReadingIsBehindAndThenStalled() {
    client(ALL).create(range("k", ""));
    EtcdWatchClient frozen = client(1).create(range("k", ""));
    put("k");
    put("k");
    assertThat(states("k")).containsExactly("behind", "current");

    service.loop.elapsedNanos = 1_000_000_000L;
    assertThat(states("k")).containsExactly("stalled", "current");

    frozen.call.request(ALL);
    assertThat(states("k")).containsExactly("current", "current");
  }

  @Test
  void noWatchIsCurrentOnANodeThatMayLag() {
    client(ALL).create(range("k", ""));
    put("other");
    assertThat(states("k")).containsExactly("current");

    service.requests.log.hasLeader = false;

    assertThat(states("k")).containsExactly("behind");
  }

  @Test
  void aLongListKeepsTheWatchesThatLagAndCountsTheRest() {
    client(ALL).create(1_500, range("k", ""));
    client(1).create(range("k", ""));
    put("k");
    put("k");

    ClientsResponse response = watching("k");

    assertThat(response.getRowsCount()).isEqualTo(1_000);
    assertThat(response.getOmittedRows()).isEqualTo(501);
    assertThat(response.getRows(0).getState()).isEqualTo("behind");
  }

  @Test
  void aClientsRowCountsItsWatchesAndShowsThreeOfThemCut() {
    EtcdWatchClient client = client(ALL).create(range("x".repeat(5_000), ""));
    List.of("a", "b", "c").forEach(key -> client.create(range(key, "")));

    ClientRow row = service.cluster.clients(ClientsRequest.getDefaultInstance()).getRows(0);

    assertThat(row.getWatches()).isEqualTo(4);
    assertThat(row.getKeysList())
        .extracting(keys -> keys.getFrom().size(), WatchedKeys::getCut)
        .containsExactly(tuple(128, true), tuple(1, false), tuple(1, false));
  }

  @Test
  void aUserAgentIsCutAndCannotLeaveItsQuotes() {
    assertThat(ClientName.agent("a\"b\\c\n\033é d", "")).isEqualTo("a?b?c??? d");
    assertThat(ClientName.agent("x".repeat(9_000), "")).hasSize(100);
  }
}
