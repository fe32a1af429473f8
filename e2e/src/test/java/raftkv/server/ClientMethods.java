package raftkv.server;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import raftkv.client.CacheView;
import raftkv.client.HolderName;
import raftkv.client.Keys;
import raftkv.client.KvClient;
import raftkv.client.KvException;

/** The public methods of kv-client that send, wait or take a callback, and a case for each. */
final class ClientMethods {
  /** What a method does on the caller's thread. */
  enum Kind {
    BLOCKS(
        """
        KvClient: put put put putWithTtl get get delete delete deleteIf deleteRange txn txn list
        KvClient: compareAndSet compareAndSet count count watch cache openLease fateOf cancel
        KvClient: conditionHeld register register
        KvClient: lock tryLock tryLock lockInterruptibly
        KvClient: elect elect tryElect electInterruptibly leaderOf
        KvCache: awaitIndex
        Watch: next next
        History: next
        LogStream: next
        """),
    /** Returns a future or a stream at once. */
    SENDS(
        """
        AsyncKv: put put put get delete deleteIf deleteRange compareAndSet txn list list count count
        AsyncKv: deleteOmittingEntry
        AsyncKv: watch openLease lock lock elect leaderOf fateOf cancel conditionHeld
        AuthCalls: enable disable isEnabled addUser addUserWithoutPassword deleteUser changePassword
        AuthCalls: grantRole revokeRole users rolesOf addRole deleteRole roles permissionsOf
        AuthCalls: grantPermission revokePermission
        ClusterCalls: status health members timeMarks stateHash diagnose prefixUsage top snapshot
        ClusterCalls: followLog backup backup reportBackup transferLeadership finishUpgrade limits
        ClusterCalls: setLimits forgetClientIds newestChange compact clients
        LeaseCalls: grant revoke keepAlive info list
        MemberCalls: list add addReplica remove replace promote
        KvClient: history
        Election: proclaim
        """),
    /** Works even if the client is closed. */
    NEVER_FAILS(
        """
        KvClient: close connect connect connectWithDiscovery
        Builder: connect credentials credentials
        ClientConfig: withTrace
        ClusterCalls: allEndpoints allEndpoints
        Lease: end release close
        Lock: end release close
        Election: end release close
        Turn: left onBlocked
        Registration: close
        KvCache: addListener removeListener close
        Watch: close
        History: close
        LogStream: close
        """),
    /** Neither sends nor waits, although its class does. */
    PASSIVE(
        """
        KvClient: builder async cluster auth leases
        Builder: discovery tlsServerName
        ClusterCalls: endpoints membership
        Lease: id isAlive remaining
        Lock: name key token guard isHeld remaining
        Election: name key token guard isLeader remaining
        Registration: isRegistered
        Turn: blocker joined
        KvCache: view staleness failure toString
        """);

    /** An overloaded name appears once for each method. */
    private final String table;

    Kind(String table) {
      this.table = table;
    }

    Stream<String> names() {
      return table
          .lines()
          .map(line -> List.of(line.split(":? ", -1)))
          .flatMap(words -> words.stream().skip(1).map(name -> words.get(0) + "." + name));
    }
  }

  /** The public classes that have no connection to a client, apart from records and the like. */
  private static final Set<Class<?>> VALUES =
      Set.of(Keys.class, HolderName.class, CacheView.class, KvException.class);

  private ClientMethods() {}

  static String nameOf(Method method) {
    return method.getDeclaringClass().getSimpleName() + "." + method.getName();
  }

  static Kind kindOf(Method method) {
    return Stream.of(Kind.values())
        .filter(kind -> kind.names().anyMatch(nameOf(method)::equals))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no case for " + method));
  }

  /** Finds all methods of classes that are not mere values, and any other that takes a callback. */
  static List<Method> all() throws Exception {
    List<Method> found = new ArrayList<>();
    for (Class<?> type : classes()) {
      boolean isValue =
          type.isRecord() || type.isEnum() || type.isInterface() || VALUES.contains(type);
      Stream.of(type.getDeclaredMethods())
          .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isSynthetic())
          .filter(method -> !isValue || takesCallback(method))
          .forEach(found::add);
    }
    return found;
  }

  private static boolean takesCallback(Method method) {
    return Stream.of(method.getParameterTypes())
        .anyMatch(type -> type.isAnnotationPresent(FunctionalInterface.class));
  }

  private static List<Class<?>> classes() throws Exception {
    Path source =
        Path.of(KvClient.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    List<Class<?>> classes = new ArrayList<>();
    try (FileSystem jar = Files.isDirectory(source) ? null : FileSystems.newFileSystem(source);
        Stream<Path> files =
            Files.list((jar == null ? source : jar.getPath("/")).resolve("raftkv/client"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".class")).sorted().toList()) {
        classes.add(
            Class.forName("raftkv.client." + file.getFileName().toString().replace(".class", "")));
      }
    }
    classes.removeIf(type -> !Modifier.isPublic(type.getModifiers()));
    return classes;
  }
}
