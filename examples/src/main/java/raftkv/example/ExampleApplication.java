package raftkv.example;

import java.time.Duration;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import raftkv.client.HolderName;
import raftkv.client.KvClient;
import raftkv.client.Registration;
import raftkv.spring.lock.KvLeader;

/** Start several instances: all follow the configuration, and one runs {@link GreetingJob}. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableScheduling
public class ExampleApplication {
  static final String INSTANCES = "example/instances/";

  /** Starts an instance. */
  public static void main(String[] args) {
    SpringApplication.run(ExampleApplication.class, args);
  }

  /** Campaigns in the background, and resigns when the job has finished at shutdown. */
  @Bean
  KvLeader leader(KvClient client, @Value("${raftkv.lock.ttl:10s}") Duration ttl) {
    return new KvLeader(client, "locks/greeter", ttl);
  }

  /** Lists this instance while it runs, also after a pause or an outage. Spring closes it. */
  @Bean
  Registration registration(KvClient client, @Value("${raftkv.lock.ttl:10s}") Duration ttl) {
    return client.register(INSTANCES + UUID.randomUUID(), HolderName.ofThisProcess(), ttl);
  }
}
