package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import raftkv.admin.migration.EtcdFlags;
import raftkv.command.UsageException;

final class EtcdFlagsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --name infra1                         | --name is a flag of etcd: use --id,
          --data-dir d --heartbeat-interval=100 | --heartbeat-interval is a flag of etcd: use --heartbeat-ms
          -wal-dir=/wal                         | --wal-dir is a flag of etcd: the log
          --bogus --experimental-anything       | --experimental-anything is a flag of etcd:
          --id 1 --port 9001 --names            | unknown option '--names'
          --id 1 --port 9001 name               | unexpected argument
          """)
  void flagOfEtcdIsAnswered(String line, String answer) {
    assertThatThrownBy(() -> OptionParser.parse(line.split(" "), Map.of(), "test"))
        .isInstanceOf(UsageException.class)
        .hasMessageStartingWith(answer);
  }

  @Test
  void noRowMatchesOneOfOurOptions() {
    assertThat(new CommandLine(new Options()).getCommandSpec().optionsMap().keySet())
        .allMatch(option -> EtcdFlags.explain(List.of(option)).isEmpty());
  }
}
