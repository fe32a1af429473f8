package raftkv.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** The name and version with which this client appears in {@code kv-cli clients}. */
final class UserAgent {
  /** {@code kv-cli} sets the property. */
  static final String NAME =
      Objects.requireNonNullElseGet(System.getProperty("raftkv.agent"), UserAgent::read);

  private UserAgent() {}

  /** An application's jar may have replaced our manifest, and may lack this resource. */
  private static String read() {
    try (InputStream text = UserAgent.class.getResourceAsStream("agent.txt")) {
      return text == null
          ? "kv-client"
          : new String(text.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
