package raftkv.admin.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.stream.Stream;
import raftkv.admin.Tools;
import raftkv.command.Progress;
import raftkv.command.Surroundings;
import raftkv.errors.ExitCode;
import raftkv.state.KvStateMachine;

/** The result of a tool that has run in this process. */
record ToolRun(ExitCode code, String out, String err) {
  static ToolRun of(Object... words) {
    return at(0, Surroundings.NONE.configuration(), words);
  }

  static ToolRun at(long nowMillis, Surroundings.Configuration node, Object... words) {
    return in(new Surroundings(Surroundings.NONE.stores(), node), nowMillis, words);
  }

  static ToolRun in(Surroundings surroundings, long nowMillis, Object... words) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    ExitCode code =
        Tools.run(
            Stream.of(words).map(String::valueOf).toArray(String[]::new),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            () -> 0,
            nowMillis,
            task -> {},
            surroundings);
    return new ToolRun(code, out.toString(UTF_8), err.toString(UTF_8));
  }

  /** Restores node 1 of three. */
  static ToolRun restore(Path source, Path directory, Object... options) {
    Stream<Object> required =
        Stream.of(
            "restore",
            source,
            "--id=1",
            "--members=1,2,3",
            "--cluster=new",
            "--data-dir",
            directory);
    return of(Stream.concat(required, Stream.of(options)).toArray());
  }

  /** Returns the state with which a node would start, without its large values. */
  static KvStateMachine stateOf(Path directory) {
    assertThat(of("verify", directory).out).contains("faults=0 intact");
    Progress silent = new Progress(line -> {}, () -> 0);
    try (RestoreSource read = DirectorySource.read(directory, false, false, silent, line -> {})) {
      return read.machine();
    }
  }

  ToolRun expect(ExitCode expected) {
    assertThat(code).as(out + err).isEqualTo(expected);
    return this;
  }

  /** The id of the restored cluster. */
  String cluster() {
    return expect(ExitCode.CLEAN).out.replaceAll("(?s).* of cluster (\\S+) .*", "$1");
  }
}
