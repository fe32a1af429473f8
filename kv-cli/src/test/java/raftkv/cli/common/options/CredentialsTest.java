package raftkv.cli.common.options;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.client.fake.FakeAuth;
import raftkv.client.fake.Refusal;

/** Where passwords come from, and what commands say without the right one. */
@Timeout(60)
class CredentialsTest {
  private static final String PASSWORD = " sesame ";

  private final CallFixture fixture = new CallFixture();
  private final FakeAuth auth = fixture.cluster().auth();
  private final Map<String, String> environment = new HashMap<>();

  @TempDir Path directory;

  @BeforeEach
  void enableAuthentication() {
    auth.require(PASSWORD);
    environment.put("KV_ENDPOINTS", String.join(",", fixture.cluster().endpoints()));
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void variablesSupplyUserAndPassword() {
    environment.putAll(Map.of("KV_USER", "alice", "KV_PASSWORD", PASSWORD));

    assertThat(call("put", "k", "v").code()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "\r\nsecond line\n"})
  void firstLineOfAFileOverridesTheVariable(String rest) throws IOException {
    environment.put("KV_PASSWORD", "wrong");

    Call put = call("put", "k", "v", "--user", "alice", "--password-file", file(PASSWORD + rest));

    assertThat(put.code()).isZero();
  }

  @Test
  void byteOrderMarkIsNotPartOfThePassword() throws IOException {
    String saved = file("\uFEFF" + PASSWORD + "\r\n");

    assertThat(call("put", "k", "v", "--user", "alice", "--password-file", saved).code()).isZero();
  }

  @Test
  void shellLogsInOnce() throws IOException {
    fixture.stdin("put k v\nget k\n".getBytes(UTF_8));

    Call shell = call("--user", "alice", "--password-file", file(PASSWORD), "shell");

    assertThat(shell.out()).endsWith("\nv\n");
    assertThat(auth.logins()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"put k v", "watch", "status", "members", "hash", "snapshot", "upgrade", "count"})
  void missingAndWrongCredentialsAreExplained(String command) {
    Call anonymous = call(command.split(" ", -1));
    environment.putAll(Map.of("KV_USER", "alice", "KV_PASSWORD", "wrong"));
    Call wrong = call(command.split(" ", -1));

    assertThat(anonymous.code()).isEqualTo(5);
    assertThat(anonymous.err()).contains("UNAUTHENTICATED", "log in with --user");
    assertThat(wrong.code()).isEqualTo(5);
    assertThat(wrong.err()).contains("wrong user name or password", "kv-cli user passwd");
    assertThat(auth.logins()).isEqualTo(1);
  }

  @Test
  void statusWithoutAQuorumSaysSoAlthoughNoLoginSucceeds() {
    environment.putAll(Map.of("KV_USER", "alice", "KV_PASSWORD", PASSWORD));
    auth.refuseLogins(Refusal.of(Code.DEADLINE_EXCEEDED, "NO_ANSWER"));
    fixture.cluster().node(1).stop();
    fixture.cluster().node(3).stop();
    auth.reportLeader(fixture.cluster().node(2), 0);

    Call status = call("status", "--timeout", "20s");

    assertThat(status.code()).isEqualTo(3);
    assertThat(status.err()).contains("Cluster health: unavailable", "no quorum", "status page");
    assertThat(status.out())
        .containsPattern(fixture.cluster().node(2).endpoint() + " .* no leader")
        .containsPattern(fixture.cluster().node(3).endpoint() + " .* no answer");
    assertThat(call("status", "--timeout", "20s", "-o", "json").out()).contains("no_quorum");
  }

  @Test
  void oneIsolatedNodeIsNoLossOfQuorum() {
    environment.putAll(Map.of("KV_USER", "alice", "KV_PASSWORD", PASSWORD));
    auth.refuseLogins(Refusal.of(Code.UNAVAILABLE, "OVERLOADED"));
    auth.reportLeader(fixture.cluster().node(1), 0);
    auth.reportLeader(fixture.cluster().node(2), 3);

    Call status = call("status", "--timeout", "20s");

    assertThat(status.code()).isEqualTo(3);
    assertThat(status.err()).contains("node 1 has no leader").doesNotContain("no quorum");
  }

  @Test
  void unusablePasswordFileIsAUsageError() throws IOException {
    String longest = "x".repeat(Passwords.MAX_BYTES);
    environment.put("KV_USER", "alice");

    assertThat(call("count", "--password-file", file("\nlate")).err()).contains("is empty");
    assertThat(call("count", "--password-file", file(longest)).err()).contains("AUTH_FAILED");
    assertThat(call("count", "--password-file", file(longest + "x")).err()).contains("longer than");
    for (String encoding : new String[] {"UTF-16", "x-UTF-16LE-BOM"}) {
      Path utf16 =
          Files.write(directory.resolve("utf16"), "secret\r\n".getBytes(Charset.forName(encoding)));
      assertThat(call("count", "--password-file", utf16.toString()).err()).contains("is UTF-16");
    }
    Call missing = call("count", "--password-file", directory.resolve("none").toString());
    assertThat(missing.err()).contains("cannot read the password file", "no such file");
    assertThat(missing.code()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          get k --user alice                | a password is required: use --password-file
          get k --user alice:secret         | NAME:PASSWORD is not supported
          get k --password-file f           | --password-file requires --user
          user add bob                      | a password is required: use --new-password-file
          user add bob:secret               | NAME:PASSWORD is not supported
          user add bob secret               | expected 'user add NAME'
          user grant-role bob               | expected 'user grant-role NAME ROLE'
          user passwd bob --no-password     | --no-password applies only to
          user list --new-password-file f   | --new-password-file applies only to
          user remove bob                   | unknown action 'remove'
          role grant web all k              | invalid access 'all'
          role grant web read k --prefix --to z | cannot be combined
          role get web --prefix             | apply only to
          auth on                           | use enable, disable or status
          """)
  void mistakesSendNothingAndEchoNoSecret(String command, String message) {
    Call call = call(command.split(" ", -1));

    assertThat(call.code()).isEqualTo(2);
    assertThat(call.err()).contains(message).doesNotContain("secret");
    assertThat(auth.logins()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "KV_PASSWORD, --user=alice:secret",
    "KV_PASSWORD_FILE, --user=alice:secret",
    "KV_PASSWORD, -v"
  })
  void passwordInTheUserNameIsNeverSent(String source, String option) throws IOException {
    environment.put(source, file("other"));
    environment.put("KV_USER", "bob:secret");

    Call call = call("count", option);

    assertThat(call.code()).isEqualTo(2);
    assertThat(call.err()).contains("NAME:PASSWORD is not supported").doesNotContain("secret");
    assertThat(auth.logins()).isZero();
  }

  @Test
  void escapedColonIsPartOfTheUserName() {
    AccessOptions options = new AccessOptions();

    options.read(Map.of("KV_USER", "system\\:admin"));

    assertThat(options.user()).isEqualTo(new Clients.User("system:admin", null));
  }

  private Call call(String... arguments) {
    return fixture.call(environment, arguments);
  }

  private String file(String content) throws IOException {
    return Files.writeString(directory.resolve("password"), content).toString();
  }
}
