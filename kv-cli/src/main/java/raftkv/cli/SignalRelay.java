package raftkv.cli;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Consumer;
import raftkv.os.OperatingSystem;

/**
 * Passes signals on to the user's command. They would otherwise end kv-cli without its shutdown
 * hooks, which stop the command gracefully and release its lock. While no command runs, they are
 * ignored, so that a signal to every instance of a service does not end the standbys.
 */
final class SignalRelay {
  /**
   * The fatal signals that Java can name and does not use itself. TERM, INT and HUP go to {@link
   * DelayedExit}.
   */
  private static final List<String> SIGNALS =
      List.of("USR1", "ALRM", "VTALRM", "PROF", "IO", "PWR", "XCPU", "ABRT", "TRAP", "SYS");

  private SignalRelay() {}

  /** Relays signals until this process ends. */
  static void install(Consumer<String> warnings) {
    if (OperatingSystem.isWindows()) {
      return;
    }
    for (String name : SIGNALS) {
      try {
        handle(name, () -> relay(name, warnings));
      } catch (InvocationTargetException unavailable) {
        // This system lacks the signal, or its JVM uses it.
      } catch (ReflectiveOperationException noModule) {
        warnings.accept("warning: signals are not passed on: this Java lacks jdk.unsupported");
        return;
      }
    }
  }

  /** Uses reflection, because the compiler warns about every class of {@code jdk.unsupported}. */
  private static void handle(String name, Runnable action) throws ReflectiveOperationException {
    Class<?> signalType = Class.forName("sun.misc.Signal");
    Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
    InvocationHandler onSignal =
        (proxy, method, arguments) -> {
          action.run();
          return null;
        };
    ClassLoader loader = SignalRelay.class.getClassLoader();
    Object handler = Proxy.newProxyInstance(loader, new Class<?>[] {handlerType}, onSignal);
    Object signal = signalType.getConstructor(String.class).newInstance(name);
    Method setHandler = signalType.getMethod("handle", signalType, handlerType);
    Object ignore = handlerType.getField("SIG_IGN").get(null);
    if (ignore.equals(setHandler.invoke(null, signal, handler))) {
      // The caller ignores this signal, and the command must inherit that.
      setHandler.invoke(null, signal, ignore);
    }
  }

  private static void relay(String name, Consumer<String> warnings) {
    try {
      ChildProcess.signal(name);
    } catch (IOException failure) {
      warnings.accept("cannot pass on SIG" + name + ": " + failure.getMessage());
    }
  }
}
