package raftkv.testing;

import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Closes a cluster that a static field of a disabled test class has started, because such a class
 * gets no callbacks. JUnit registers this listener by itself; it is not meant for other use.
 */
public final class EndOfRun implements TestExecutionListener {
  /** For JUnit's service loader. */
  public EndOfRun() {}

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    try {
      KvClusterExtension.closeUnclaimed();
    } catch (NoClassDefFoundError withoutJupiter) {
      // Another test engine runs, so nothing has used the extension.
    }
  }
}
