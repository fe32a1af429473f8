package raftkv.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WelcomePageTest {
  @Test
  void saysHowToTurnTheStatusPageOn() {
    assertThat(WelcomePage.render("", "localhost:9001"))
        .contains("--http-port", "kv-cli ui")
        .doesNotContain("href");
  }

  @Test
  void escapesTheEndpoint() {
    assertThat(WelcomePage.render("", "<script>'")).contains("--endpoints &lt;script&gt;&#39;");
  }
}
