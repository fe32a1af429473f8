package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import raftkv.server.RawHttp;
import raftkv.server.RawHttp.Response;

/** Many logins on the leader at once. Each costs as much processor time as thousands of puts. */
@Tag("long")
@Tag("limits")
@Tag("release")
class LoginLimitsIT {
  private static final int CLIENTS = 200;
  private static final int USERS = 8;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int DEADLINE_EXCEEDED = 504;

  @RegisterExtension static final MonitoredCluster CLUSTER = MonitoredCluster.withUsers();

  /** As after the restart of a large application. Clients repeat a login that was turned away. */
  @Test
  void simultaneousLoginsAllSucceed() throws IOException {
    for (int user = 0; user < USERS; user++) {
      Response added =
          leader().post("/v3/auth/user/add", login(user, "right"), CLUSTER.authorization());
      assertThat(added.status()).as(added.body()).isEqualTo(200);
    }

    List<Response> grants =
        Simultaneously.call(
            CLIENTS,
            client -> {
              RawHttp http = leader();
              Response response = logInPatiently(http, login(client % USERS, "right"));
              assertThat(response.status()).as(response.body()).isEqualTo(200);
              String token = response.json().get("token").getAsString();
              return http.post("/v3/lease/grant", "{\"TTL\":60}", "Authorization: " + token);
            });

    assertThat(grants).map(Response::status).containsOnly(200);
  }

  /**
   * Unknown names defeat the cache and the delay after failures, so every one needs a hash. How
   * many fit into ten seconds depends on the machine, so 17 of them wait for a minute.
   */
  @Test
  void simultaneousWrongLoginsAreRejectedOrTurnedAway() {
    for (int wave = 1; wave <= 2; wave++) {
      int first = wave * CLIENTS;

      List<Response> responses =
          Simultaneously.call(
              CLIENTS,
              client ->
                  leader()
                      .post(
                          "/v3/auth/authenticate",
                          login(first + client, "wrong"),
                          "Grpc-Timeout: " + (client <= 16 ? "60S" : "10S")));

      assertThat(responses)
          .map(Response::status)
          .isSubsetOf(400, TOO_MANY_REQUESTS, DEADLINE_EXCEEDED);
      assertThat(responses)
          .filteredOn(response -> response.body().contains("authentication failed"))
          .as("one is checked while 16 wait")
          .hasSizeGreaterThan(16);
    }
  }

  private static Response logInPatiently(RawHttp http, String login) {
    return await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> http.post("/v3/auth/authenticate", login),
            response -> response.status() != TOO_MANY_REQUESTS);
  }

  private static RawHttp leader() throws IOException {
    return CLUSTER.connectHttp(CLUSTER.leader());
  }

  private static String login(int user, String password) {
    return "{\"name\":\"user%d\",\"password\":\"%s\"}".formatted(user, password);
  }
}
