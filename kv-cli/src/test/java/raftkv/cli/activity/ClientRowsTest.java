package raftkv.cli.activity;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import raftkv.cli.activity.ClientRows.Row;
import raftkv.proto.kv.v1.ClientRow;
import raftkv.proto.kv.v1.ClientsRequest;
import raftkv.proto.kv.v1.ClientsResponse;

class ClientRowsTest {
  private static ClientRow.Builder row(String host) {
    return ClientRow.newBuilder().setHost(host);
  }

  private static ClientRow.Builder refused(String reason, long age) {
    return row("a").setRefusals(1).setLastRefusal(reason).setLastRefusalAgeNanos(age);
  }

  /** Each node responds with one of the rows. */
  private static List<Row> combine(ClientsRequest.Builder request, ClientRow.Builder... rows) {
    Map<Integer, ClientsResponse> responses = new TreeMap<>();
    for (ClientRow.Builder row : rows) {
      responses.put(responses.size() + 1, ClientsResponse.newBuilder().addRows(row).build());
    }
    return ClientRows.of(request.build(), responses);
  }

  @Test
  void aClientIsSummedOverTheNodesAndKeepsItsLatestRefusal() {
    List<Row> rows =
        combine(
            ClientsRequest.newBuilder(),
            row("b").setWatches(3),
            refused("OLD", 9).setWatches(2),
            refused("NEW", 1),
            refused("OLDEST", 20),
            row("a").setWatches(2));

    assertThat(rows)
        .extracting(Row::facts)
        .containsExactly(
            refused("NEW", 1).setRefusals(3).setWatches(4).build(), row("b").setWatches(3).build());
  }

  @Test
  void aLeaseHasOnlyItsLatestRenewal() {
    ClientsRequest.Builder request = ClientsRequest.newBuilder().setLeaseId(7);

    assertThat(combine(request, row("old").setAgeNanos(9), row("new").setAgeNanos(1)))
        .containsExactly(new Row(2, row("new").setAgeNanos(1).build()));
  }
}
