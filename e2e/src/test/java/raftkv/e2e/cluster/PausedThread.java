package raftkv.e2e.cluster;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.connect.Connector;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import java.io.IOException;
import java.util.Map;

/** One thread of a node, suspended through the JDK's debug interface while the others run. */
public final class PausedThread {
  private final VirtualMachine machine;

  private PausedThread(VirtualMachine machine) {
    this.machine = machine;
  }

  /** The JVM option with which a node accepts this on a loopback port. */
  public static String javaOption(int port) {
    return "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:" + port;
  }

  /** Suspends the thread with that name, in the node that was started with the port. */
  public static PausedThread of(int port, String name)
      throws IOException, IllegalConnectorArgumentsException {
    AttachingConnector connector =
        Bootstrap.virtualMachineManager().attachingConnectors().stream()
            .filter(each -> each.transport().name().equals("dt_socket"))
            .findFirst()
            .orElseThrow();
    Map<String, Connector.Argument> arguments = connector.defaultArguments();
    arguments.get("hostname").setValue("127.0.0.1");
    arguments.get("port").setValue(Integer.toString(port));
    VirtualMachine machine = connector.attach(arguments);
    machine.allThreads().stream()
        .filter(thread -> thread.name().equals(name))
        .findFirst()
        .orElseThrow()
        .suspend();
    return new PausedThread(machine);
  }

  /** Detaches, which lets the thread continue. */
  public void resume() {
    machine.dispose();
  }
}
