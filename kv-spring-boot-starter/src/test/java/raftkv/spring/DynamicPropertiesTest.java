package raftkv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.event.EventListener;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import raftkv.client.KvClient;
import raftkv.testing.KvClusterExtension;

/** The setup with the JUnit extension. The configured endpoints fail the start if they are used. */
@SpringBootTest(
    classes = DynamicPropertiesTest.Application.class,
    properties = {
      "spring.config.import=raftkv:config/app/",
      "raftkv.timeout=60s",
      "raftkv.endpoints=not an address"
    })
@DirtiesContext
final class DynamicPropertiesTest {
  @RegisterExtension static final KvClusterExtension KV = new KvClusterExtension();

  @EnableAutoConfiguration
  static final class Application {
    final BlockingQueue<ConfigChangedEvent> events = new LinkedBlockingQueue<>();

    @Value("${greeting}")
    String atStartup;

    @EventListener
    void changed(ConfigChangedEvent event) {
      events.add(event);
    }
  }

  @DynamicPropertySource
  static void cluster(DynamicPropertyRegistry registry) {
    KV.client().put("config/app/greeting", "hello");
    registry.add("raftkv.endpoints", () -> KV.cluster().endpoint(1));
  }

  @Test
  void theImportUsesDynamicEndpoints(@Autowired Application application, @Autowired KvClient client)
      throws InterruptedException {
    assertThat(application.atStartup).isEqualTo("hello");

    long index = client.put("config/app/greeting", "hi").modIndex();

    ConfigChangedEvent event = application.events.poll(60, TimeUnit.SECONDS);
    assertThat(event.keys()).containsExactly("greeting");
    assertThat(event.index()).isGreaterThanOrEqualTo(index);
  }
}
