package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.KvEntry;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.e2e.cluster.Installation;

/**
 * A real nginx gets its configuration and certificate by the manual's recipe, while the leader and
 * some exports are killed. It needs nginx, openssl and curl on the PATH.
 */
@Tag("release")
@Timeout(1800)
final class NginxRun extends ExamplesFixture {
  private static final int DEPLOYS = Integer.getInteger("deploys", 35);
  private static final String NGINX = "nginx -p \"$HOME/\" -c conf/nginx.conf -e nginx.log";
  private static final List<String> FILES = List.of("nginx.conf", "tls/cert.pem", "tls/key.pem");
  private static final String CONFIGURATION =
      """
      daemon off;
      pid nginx.pid;
      events {}
      http {
        access_log off;
        client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp;
        uwsgi_temp_path temp; scgi_temp_path temp;
      %s
        server {
          listen 127.0.0.1:%d ssl;
          ssl_certificate tls/cert.pem;
          ssl_certificate_key tls/key.pem;
          return 200 "deploy %d";
        }
      }
      """;

  private final int port = Installation.freePorts(1).get(0);
  private final Set<String> deployedFiles = ConcurrentHashMap.newKeySet();
  private volatile boolean isOver;
  private int exportsKilledMidway;

  @Test
  void reloadsThroughDeploysAndKills() throws IOException {
    shell.install("nginx", "openssl", "curl");
    List<Job> nodes =
        startThree(new Block("a node", "kv-server --id 1 --port 9001 --peers 9001,9002,9003"));
    Job follower = startNginxAndRecipe();
    // Process.onExit needs the common pool, which may have only one thread.
    CompletableFuture<Long> reads =
        CompletableFuture.supplyAsync(this::readFilesUntilOver, task -> new Thread(task).start());
    try {
      for (int number = 1; number <= DEPLOYS || mustHitAnExport(number); number++) {
        Job sync = deploy(number);
        if (number == DEPLOYS / 2) {
          nodes.get(client().get("any").by().leaderId() - 1).kill();
        } else if (number % 5 == 3) {
          killExport(follower, number);
        }
        sync.awaitSuccess();
        // Some deploys overtake the reload of the previous one.
        if (number % 10 < 7 || number >= DEPLOYS) {
          awaitServed(number);
        }
      }
    } finally {
      isOver = true;
    }
    System.out.printf(
        "%d exports killed midway, %d whole files read%n", exportsKilledMidway, reads.join());
    assertThat(exportsKilledMidway).isPositive();
    // A reload that straddles a swap is rejected, and the next one follows.
    assertThat(Files.readAllLines(directory.resolve("nginx.log")))
        .allMatch(line -> line.contains("[notice]") || line.contains("key values mismatch"));
    List<KvEntry> before = stored();
    shell.run("kv-cli sync web/ --from conf --yes");
    assertThat(stored()).isEqualTo(before);
  }

  /** A kill can come too late, so the run goes on until one has hit, within a limit. */
  private boolean mustHitAnExport(int number) {
    return exportsKilledMidway == 0 && number <= 5 * DEPLOYS;
  }

  private Job startNginxAndRecipe() throws IOException {
    // These lengthen each export, so that a kill can hit it.
    shell.run("mkdir -p web/tls web/pages; for i in {1..100}; do echo $i >web/pages/$i; done");
    deploy(0).awaitSuccess();
    shell.run("mkdir -m 750 conf; kv-cli export web/ --to conf");
    shell.start("exec " + NGINX);
    awaitServed(0);
    shell.save("reload", new Block("reload", NGINX + " -s reload"));
    shell.save("recipe", block("recipes#keep-files-equal-to-a-prefix"));
    return shell.start("exec sh recipe");
  }

  private Job deploy(int number) throws IOException {
    String padding = "  # A file this long is not written in one piece.\n".repeat(2_000);
    Files.writeString(
        directory.resolve("web/nginx.conf"), CONFIGURATION.formatted(padding, port, number));
    shell.run(
        """
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=deploy \
          -addext subjectAltName=IP:127.0.0.1 -keyout web/tls/key.pem -out web/tls/cert.pem
        """);
    for (String file : FILES) {
      deployedFiles.add(Files.readString(directory.resolve("web").resolve(file)));
    }
    return shell.start("kv-cli sync web/ --from web --yes");
  }

  /** Kills the export of a deploy while it writes, unless it is too quick. */
  private void killExport(Job follower, int number) {
    Path draft = directory.resolve("conf/..kv-new");
    Path exported = directory.resolve("conf/nginx.conf");
    await()
        .atMost(Job.PATIENCE)
        .pollInterval(Duration.ofMillis(2))
        .until(
            () -> Files.exists(draft) || Files.readString(exported).contains("deploy " + number));
    follower
        .process()
        .descendants()
        .filter(process -> process.info().command().orElse("").endsWith("/java"))
        .forEach(ProcessHandle::destroyForcibly);
    exportsKilledMidway += Files.exists(draft) ? 1 : 0;
  }

  /** The client trusts only the newest certificate. */
  private void awaitServed(int number) {
    String curl = "curl --cacert web/tls/cert.pem https://127.0.0.1:" + port + " || true";
    await("deploy " + number)
        .atMost(Job.PATIENCE)
        .until(() -> shell.run(curl), ("deploy " + number)::equals);
  }

  /** Reads far more often than nginx does. Returns the number of reads. */
  private long readFilesUntilOver() {
    long reads = 0;
    for (; !isOver; reads++) {
      Path file = directory.resolve("conf").resolve(FILES.get((int) (reads % FILES.size())));
      try {
        checkWhole(file);
      } catch (IOException missing) {
        throw new UncheckedIOException(missing);
      }
      LockSupport.parkNanos(1_000_000);
    }
    return reads;
  }

  /** A file may be missing only if its state was replaced while its path was being resolved. */
  private void checkWhole(Path file) throws IOException {
    Path link = directory.resolve("conf/..data");
    Path state = Files.readSymbolicLink(link);
    try {
      assertThat(deployedFiles.contains(Files.readString(file))).as("%s is whole", file).isTrue();
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-r-----");
    } catch (NoSuchFileException missing) {
      assertThat(Files.readSymbolicLink(link)).as("%s is missing", file).isNotEqualTo(state);
    }
  }

  private List<KvEntry> stored() {
    return client().list(PageRequest.of("web/").withSize(1_000), ReadMode.LINEARIZABLE).entries();
  }
}
