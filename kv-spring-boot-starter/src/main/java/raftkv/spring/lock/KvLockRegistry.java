package raftkv.spring.lock;

import java.time.Duration;
import org.springframework.integration.support.locks.LockRegistry;
import raftkv.client.KvClient;
import raftkv.client.KvValue;

/**
 * {@link KvLocks} as the {@link LockRegistry} of Spring Integration 7. It cannot be a bean in
 * Spring Boot 3, where that interface has no type parameter.
 */
public final class KvLockRegistry extends KvLocks implements LockRegistry<KvLock>, AutoCloseable {
  /** Creates a registry; see {@link KvLocks#KvLocks(KvClient, String, Duration)}. */
  public KvLockRegistry(KvClient client, String prefix, Duration ttl) {
    super(client, prefix, ttl);
  }

  KvLockRegistry(KvClient client, String prefix, Duration ttl, KvValue holder) {
    super(client, prefix, ttl, holder);
  }
}
