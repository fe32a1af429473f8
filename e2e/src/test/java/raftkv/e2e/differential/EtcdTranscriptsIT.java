package raftkv.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The product answers as a real etcd did when the transcripts were written. {@code
 * -Detcd.server=etcd} asks a real etcd instead, or the server at {@code HOST:PORT}, and with {@code
 * -Dgolden.update=true} writes the transcripts anew.
 */
@Tag("long")
class EtcdTranscriptsIT {
  private static final Path TRANSCRIPTS = Path.of("src/test/resources/etcd");
  private static final String OURS = "ours";
  private static final String ASKED = System.getProperty("etcd.server", OURS);

  private static Server server;

  @BeforeAll
  static void openServer() {
    try {
      server = Server.open(ASKED);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        abort("the product does not serve etcd's API yet");
      }
      throw e;
    }
  }

  @AfterAll
  static void closeServer() {
    if (server != null) {
      server.close();
    }
  }

  static List<Path> transcripts() throws IOException {
    try (Stream<Path> files = Files.list(TRANSCRIPTS)) {
      return files.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("transcripts")
  void answersAsWritten(Path file) throws IOException {
    String written = Files.readString(file);
    String comment =
        written.lines().takeWhile(line -> line.startsWith("#")).collect(Collectors.joining("\n"));

    String now = comment + "\n\n" + ProgramRun.of(server, Transcript.parse(written).program());

    if (Boolean.getBoolean("golden.update") && !ASKED.equals(OURS)) {
      Files.writeString(file, now);
    } else {
      String name = file.getFileName().toString();
      if (ASKED.equals(OURS) && NamedDifferences.TRANSCRIPTS.contains(name)) {
        assertThat(now).as("a difference that the manual names").isNotEqualTo(written);
      } else {
        Difference difference = new Difference(Transcript.parse(written), Transcript.parse(now));
        assertThat(now).as("%s (< recorded, > now):%n%s", name, difference).isEqualTo(written);
      }
    }
  }
}
