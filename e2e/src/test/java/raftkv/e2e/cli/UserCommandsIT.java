package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.cli.CleanEnvironment;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;

/** The output and the errors of {@code kv-cli user}, {@code role} and {@code auth}, on one node. */
@Tag("long")
@Timeout(180)
class UserCommandsIT {
  private static final Path SCRIPT = Path.of("/usr/bin/script");

  @TempDir static Path directory;
  private static Cluster cluster;
  private static CliSession anonymous;
  private static CliSession root;

  @BeforeAll
  static void enableAuthentication() {
    cluster = Cluster.of(1, directory);
    cluster.startAll();
    cluster.awaitHealthy();
    anonymous = CliSession.at(cluster.endpoints());
    root = anonymous.as("root", "top secret");

    assertThat(root.run("auth status")).isEqualTo("authentication is disabled\n");
    assertThat(root.run("user list")).isEmpty();
    assertThat(root.fail(5, "auth enable")).contains("kv-cli user add root");
    root.with("KV_NEW_PASSWORD", "top secret").run("user add root");
    assertThat(root.fail(5, "auth enable")).contains("run 'kv-cli user grant-role root root'");
    root.run("user grant-role root root");
    assertThat(root.run("auth enable -o json")).isEqualTo("{\"enabled\":true}\n");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void permissionsAreShownAsTheyWereGranted() {
    root.run("role add web");
    root.run("role grant web read config");
    root.run("role grant web readwrite web/ --prefix");
    root.run("role grant web write x --to z");
    root.run("role grant web read zz --to=");

    assertThat(root.run("role get web"))
        .isEqualTo(
            """
            ACCESS     KEYS
            read       key 'config'
            readwrite  prefix 'web/'
            write      keys from 'x' to 'z'
            read       keys from 'zz'
            """);
    assertThat(root.fail(1, "role revoke web web/")).contains("with --prefix or --to");
    root.run("role revoke web web/ --prefix");
    root.run("role revoke web zz --to=");
    assertThat(root.run("role get web -o json"))
        .isEqualTo(
            """
            {"role":"web","permissions":[{"key":"config","access":"read"},\
            {"from":"x","to":"z","access":"write"}]}
            """);
    assertThat(root.fail(5, "role grant web read z --to a")).contains("must end after its start");
    assertThat(root.run("role list")).contains("web\n");
    root.run("role delete web");
    assertThat(root.fail(1, "role get web")).contains("kv-cli role list");
  }

  @Test
  void userHasThePermissionsOfItsRoles() {
    root.run("role add reader");
    root.run("role grant reader read  --prefix");
    root.addUser("bob", "pw", "reader");
    CliSession bob = anonymous.as("bob", "pw");

    assertThat(bob.run("role get reader")).contains("read    all keys");
    assertThat(bob.run("user get bob -o json"))
        .isEqualTo("{\"user\":\"bob\",\"roles\":[\"reader\"]}\n");
    assertThat(bob.run("count")).isEqualTo("0\n");
    bob.run("status --wait healthy");
    assertThat(bob.fail(5, "put k v")).contains("not applied: PERMISSION_DENIED", "user get");
    assertThat(bob.fail(5, "user list")).contains("PERMISSION_DENIED");
    assertThat(bob.fail(5, "backup " + directory.resolve("denied"))).contains("PERMISSION_DENIED");
    assertThat(bob.fail(5, "hash")).contains("PERMISSION_DENIED");
    root.run("backup " + directory.resolve("backup"));
    root.run("user revoke-role bob reader");
    assertThat(root.fail(1, "user revoke-role bob reader")).contains("kv-cli user get");
    bob.fail(5, "count");
    root.run("user delete bob");
    assertThat(bob.fail(5, "count")).contains("wrong user name or password");
  }

  @Test
  void errorsNameTheNextStep() {
    root.run("user add apiserver --no-password");

    assertThat(root.fail(1, "user add apiserver --no-password")).contains("kv-cli user passwd");
    assertThat(root.fail(1, "user get nobody")).contains("kv-cli user list");
    assertThat(root.fail(1, "user grant-role apiserver none")).contains("kv-cli role add");
    assertThat(root.fail(5, "user delete root")).contains("cannot be removed");
    assertThat(root.with("KV_NEW_PASSWORD", "x".repeat(73)).fail(5, "user add long"))
        .contains("72");
    assertThat(anonymous.fail(5, "user list")).contains("log in with --user");
    assertThat(anonymous.fail(5, "put k v")).contains("log in with --user");
    assertThat(anonymous.run("auth status")).isEqualTo("authentication is enabled\n");
  }

  @Test
  void promptsDoNotEchoAndWorkWithRedirectedOutput() throws IOException, InterruptedException {
    assumeTrue(Files.isExecutable(SCRIPT), "needs script(1) for a terminal");
    Path screen = directory.resolve("screen");
    String command = "'" + Installation.launcher("kv-cli") + "' --user root user add carol > added";
    ProcessBuilder builder =
        CleanEnvironment.process(SCRIPT.toString(), "-qec", command, "/dev/null");
    builder.directory(directory.toFile()).redirectOutput(screen.toFile());
    builder.environment().putAll(anonymous.environment());
    Process terminal = builder.start();
    try (OutputStream keyboard = terminal.getOutputStream()) {
      type(keyboard, screen, "Password for root: ", "top secret");
      type(keyboard, screen, "New password for carol: ", "also secret");
      type(keyboard, screen, "Repeat the new password: ", "also secret");
      assertThat(terminal.waitFor()).as(Files.readString(screen)).isZero();
    } finally {
      terminal.destroy();
    }

    assertThat(screen).content().doesNotContain("secret");
    assertThat(directory.resolve("added")).hasContent("added user carol");
    anonymous.as("carol", "also secret").run("user get carol");
  }

  private static void type(OutputStream keyboard, Path screen, String prompt, String line)
      throws IOException {
    await().atMost(Duration.ofSeconds(60)).until(() -> Files.readString(screen).endsWith(prompt));
    keyboard.write((line + "\n").getBytes(StandardCharsets.UTF_8));
    keyboard.flush();
  }
}
