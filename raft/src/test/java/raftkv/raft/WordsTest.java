package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Finds kinds of notices, messages, results and entries that were added in one place only. */
class WordsTest {
  private static List<Class<?>> permitted(Class<?> sealed) {
    return Arrays.asList(sealed.getPermittedSubclasses());
  }

  @Test
  void rolesAndResultsAreThese() {
    assertThat(permitted(Role.class))
        .containsExactly(Follower.class, Candidate.class, Leader.class);
    assertThat(permitted(ProposeResult.class)).hasSize(6);
    assertThat(permitted(ReadOutcome.class)).hasSize(2);
    assertThat(permitted(TransferResult.class)).hasSize(3);
  }

  @Test
  void everyKindOfEntryIsFoundByItsCode() {
    for (EntryKind kind : EntryKind.values()) {
      assertThat(EntryKind.ofCode(kind.code())).isSameAs(kind);
    }
    assertThat(EntryKind.ofCode((byte) 0)).isNull();
    assertThat(EntryKind.ofCode((byte) 7)).isNull();
    assertThat(EntryKind.ofCode((byte) -1)).isNull();
  }
}
