package raftkv.testing;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstancePreDestroyCallback;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import raftkv.client.KvClient;

/**
 * Runs a {@link KvCluster} for tests with JUnit 5 or 6, and passes it and its {@link KvClient} to
 * parameters of these types. A test fails if a node has failed while it ran.
 *
 * <p>In a static {@code @RegisterExtension} field, or with {@code @ExtendWith} on a class, all
 * tests of the class share one cluster. In an instance field, or with {@code @ExtendWith} on a
 * method, each test gets a new one.
 *
 * <p>For a Spring Boot test, the starter has an annotation that ties a cluster to the context.
 */
public final class KvClusterExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        TestInstancePreDestroyCallback,
        ParameterResolver {
  private static final String SPRING = "org.springframework.";

  /** The extensions whose clusters run, although JUnit has not begun a class or test for them. */
  private static final Set<KvClusterExtension> UNCLAIMED = ConcurrentHashMap.newKeySet();

  private final KvCluster.Builder settings;
  private @Nullable KvCluster cluster;

  /** The classes and tests that are running. The last one to end closes the cluster. */
  private final Set<String> users = new HashSet<>();

  private boolean sharedByClass;

  /**
   * JUnit closes this after all {@code afterAll} callbacks, in which Spring may close an
   * application that still needs the cluster. Before 5.13, it closes only the deprecated type.
   */
  @SuppressWarnings("deprecation")
  private interface EndOfClass extends AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    void close();
  }

  /** For a cluster of one node. */
  public KvClusterExtension() {
    this(1);
  }

  /** For a cluster of that many nodes. */
  public KvClusterExtension(int nodes) {
    this(KvCluster.builder().nodes(nodes));
  }

  /** For a cluster with these settings. */
  public KvClusterExtension(KvCluster.Builder settings) {
    this.settings = settings;
  }

  /**
   * Returns the cluster, and starts it if it is not running. So another extension may ask for it
   * first, as Spring's does for a {@code @DynamicPropertySource}.
   */
  public synchronized KvCluster cluster() {
    if (cluster == null) {
      cluster = settings.start();
      if (users.isEmpty()) {
        UNCLAIMED.add(this);
      }
    }
    return cluster;
  }

  /** Returns the client of the cluster. */
  public KvClient client() {
    return cluster().client();
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    sharedByClass = true;
    ExtensionContext owner =
        feedsCachedContext(context.getRequiredTestClass()) ? context.getRoot() : context;
    EndOfClass end = () -> release(owner);
    store(owner).put(context.getUniqueId(), end);
    open(owner);
  }

  /** Spring reuses a context for later classes, with the endpoints that the first one gave it. */
  private static boolean feedsCachedContext(Class<?> tests) {
    Predicate<Method> givesEndpoints =
        method -> hasAnnotation(method, SPRING + "test.context.DynamicPropertySource");
    return !hasAnnotation(tests, SPRING + "test.annotation.DirtiesContext")
        && !ReflectionSupport.findMethods(tests, givesEndpoints, HierarchyTraversalMode.TOP_DOWN)
            .isEmpty();
  }

  /** The repetitions of a test share an extension, and may run concurrently. */
  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    KvClusterExtension owner =
        sharedByClass || users.isEmpty() ? this : new KvClusterExtension(settings);
    store(context).put(this, owner);
    owner.open(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    KvClusterExtension owner = ownerIn(context);
    owner.release(context);
    owner.checkFailures();
  }

  /** A disabled test gets no other callback, but its instance may have started the cluster. */
  @Override
  public void preDestroyTestInstance(ExtensionContext context) {
    closeIfUnused();
  }

  private ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(this));
  }

  private KvClusterExtension ownerIn(ExtensionContext context) {
    return store(context).get(this) instanceof KvClusterExtension owner ? owner : this;
  }

  private synchronized void checkFailures() {
    if (cluster != null) {
      cluster.checkFailures();
    }
  }

  private synchronized void open(ExtensionContext context) {
    users.add(context.getUniqueId());
    UNCLAIMED.remove(this);
    cluster();
  }

  private synchronized void release(ExtensionContext context) {
    users.remove(context.getUniqueId());
    closeIfUnused();
  }

  static void closeUnclaimed() {
    UNCLAIMED.forEach(KvClusterExtension::closeIfUnused);
  }

  private synchronized void closeIfUnused() {
    KvCluster closing = cluster;
    if (closing != null && users.isEmpty()) {
      cluster = null;
      UNCLAIMED.remove(this);
      closing.close();
    }
  }

  /** Leaves a parameter to Spring if it asks for a bean. */
  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    String beans = SPRING + "beans.factory.annotation.";
    return (type == KvCluster.class || type == KvClient.class)
        && !hasAnnotation(parameter.getParameter(), beans)
        && !hasAnnotation(parameter.getDeclaringExecutable(), beans);
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    KvCluster own = ownerIn(context).cluster();
    return parameter.getParameter().getType() == KvCluster.class ? own : own.client();
  }

  /** Compares names, because this library does not depend on Spring. */
  private static boolean hasAnnotation(AnnotatedElement element, String namePrefix) {
    return Stream.of(element.getAnnotations())
        .anyMatch(annotation -> annotation.annotationType().getName().startsWith(namePrefix));
  }
}
