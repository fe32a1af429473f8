package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import raftkv.e2e.cluster.Program;

/** Makes keys and certificates as an existing PKI would: without a {@code raftkv://} URI. */
record OpenSsl(Path directory) {
  /** Whether the program is on the path. */
  boolean isInstalled() {
    return shell("command -v openssl").exitCode() == 0;
  }

  /** Creates NAME.key in SEC1, after a block of EC parameters. */
  void ecKey(String name) {
    run("ecparam -genkey -name prime256v1 -out " + name + ".key");
  }

  /** Creates a CA with the files NAME.key and NAME.crt. */
  void authority(String name) {
    ecKey(name);
    run("req -x509 -key %1$s.key -subj /CN=%1$s -days 2 -out %1$s.crt".formatted(name));
  }

  /**
   * Issues NAME.crt for the key NAME.key and the host localhost. With 0 days it expires at once.
   */
  void issue(String name, String issuer, int days) {
    sign(name, issuer, days, "subjectAltName=DNS:localhost");
  }

  /** Creates an intermediate CA. */
  void intermediate(String name, String issuer) {
    ecKey(name);
    sign(name, issuer, 2, "basicConstraints=critical,CA:true");
  }

  private void sign(String name, String issuer, int days, String extension) {
    assertSucceeds("echo " + extension + " > " + name + ".ext");
    run("req -new -key %1$s.key -subj /CN=%1$s -out %1$s.csr".formatted(name));
    run(
        ("x509 -req -in %1$s.csr -extfile %1$s.ext -out %1$s.crt"
                + " -CA %2$s.crt -CAkey %2$s.key -CAcreateserial -days %3$d")
            .formatted(name, issuer, days));
  }

  void run(String arguments) {
    assertSucceeds("openssl " + arguments);
  }

  void assertSucceeds(String command) {
    Program program = shell(command);
    assertThat(program.exitCode()).as("%s: %s", command, program.err()).isZero();
  }

  private Program shell(String command) {
    return Program.run(directory, Map.of(), Duration.ofMinutes(1), List.of("sh", "-c", command));
  }
}
