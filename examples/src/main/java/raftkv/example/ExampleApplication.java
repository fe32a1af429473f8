package raftkv.example;

import java.util.UUID;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.scheduling.annotation.EnableScheduling;
import raftkv.spring.lock.KvLockRegistry;

/** Start several instances: all follow the configuration, and one runs {@link GreetingJob}. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableScheduling
public class ExampleApplication {
  /** Starts an instance. */
  public static void main(String[] args) {
    SpringApplication.run(ExampleApplication.class, args);
  }

  /** Competes for the job's lock in the background, and keeps it until this instance stops. */
  @Bean
  LockRegistryLeaderInitiator leaderInitiator(KvLockRegistry locks) {
    return new LockRegistryLeaderInitiator(
        locks, new DefaultCandidate(UUID.randomUUID().toString(), GreetingJob.LOCK));
  }
}
