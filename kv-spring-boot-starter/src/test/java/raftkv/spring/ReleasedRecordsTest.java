package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/**
 * The public records of the four libraries keep the components they were released with. A record
 * pattern (Java 21) lists all components, so a new one breaks users' code even if the old
 * constructor remains, which japicmp does not detect. Only this module has all four on its class
 * path.
 */
class ReleasedRecordsTest {
  @ParameterizedTest
  @CsvFileSource(resources = "/released-records.txt", delimiter = ':')
  void keepsItsComponents(Class<?> type, String released) {
    assertThat(type).isPublic().isRecord();
    assertThat(
            Arrays.stream(type.getRecordComponents())
                .map(component -> component.getType().getSimpleName() + " " + component.getName())
                .collect(Collectors.joining(", ", "(", ")")))
        .isEqualTo(released);
  }
}
