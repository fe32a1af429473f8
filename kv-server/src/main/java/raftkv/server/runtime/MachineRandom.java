package raftkv.server.runtime;

import java.security.SecureRandom;
import java.util.random.RandomGenerator;

/** Unpredictable random numbers, for nonces and keys. */
public final class MachineRandom {
  private MachineRandom() {}

  /** A cryptographically strong generator. Thread-safe. */
  public static RandomGenerator secure() {
    return new SecureRandom();
  }
}
