package raftkv.s3;

import java.io.IOException;

/** The SDK finds its other modules through the thread's class loader, which does not have them. */
final class SdkClassLoader {
  interface Task<T> {
    T run() throws IOException;
  }

  private SdkClassLoader() {}

  /** Runs a task with this module's class loader as the thread's. */
  static <T> T call(Task<T> task) throws IOException {
    Thread thread = Thread.currentThread();
    ClassLoader callers = thread.getContextClassLoader();
    thread.setContextClassLoader(SdkClassLoader.class.getClassLoader());
    try {
      return task.run();
    } finally {
      thread.setContextClassLoader(callers);
    }
  }
}
