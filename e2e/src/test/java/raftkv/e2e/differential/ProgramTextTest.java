package raftkv.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ProgramTextTest {
  private static final int PROGRAMS = 500;

  @Tag("long")
  @Test
  void everyProgramIsReadAsItWasWritten() {
    for (int seed = 0; seed < PROGRAMS; seed++) {
      Program program =
          seed % 10 == 0 ? UserGenerator.generate(seed) : ProgramGenerator.generate(seed);

      Transcript read = Transcript.parse("# seed " + seed + "\n\n" + program);

      assertThat(read.program().steps()).isEqualTo(program.steps());
    }
  }

  @Test
  void featuresThatAServerRefusesAreLeftOut() {
    String text =
        """
        1 LeaseGrant TTL: 60
        2 Put key: "a" lease: grant1
        3 Txn compare { target: LEASE key: "a" } success { request_range { key: "a" limit: 1 } }
        """;

    Program program =
        Transcript.parse(text)
            .program()
            .without(Set.of("LeaseGrant", "RangeRequest.limit", "CompareTarget.LEASE"));

    assertThat(program.toString().lines().toList())
        .isEqualTo(
            List.of(
                "2 Put key: \"a\" lease: grant1",
                "3 Txn compare { key: \"a\" } success { request_range { key: \"a\" } }"));
  }
}
