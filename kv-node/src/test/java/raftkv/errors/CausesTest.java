package raftkv.errors;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import org.junit.jupiter.api.Test;

class CausesTest {
  @Test
  void anExceptionWithoutAMessageIsNamedByItsClass() {
    assertThat(Causes.message(new IOException("reset"))).isEqualTo("reset");
    assertThat(Causes.message(new IOException())).isEqualTo("java.io.IOException");
    assertThat(Causes.message(new IOException(" "))).isEqualTo("java.io.IOException");
  }

  @Test
  void theInnermostMessageIsReported() {
    Exception inner = new IOException("inner", new BufferUnderflowException());

    assertThat(Causes.rootMessage(new IOException("outer", inner))).isEqualTo("inner");
  }

  @Test
  void aChainWithoutMessagesIsNamedByItsRootCause() {
    assertThat(Causes.rootMessage(new IOException("", new BufferUnderflowException())))
        .isEqualTo("java.nio.BufferUnderflowException");
  }
}
