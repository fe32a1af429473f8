package raftkv.testing;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import raftkv.client.KvClient;

/**
 * Runs a {@link KvCluster} for tests with JUnit 5 or 6, and passes it and its {@link KvClient} to
 * parameters of these types. A test fails if a node has failed while it ran.
 *
 * <p>In a static {@code @RegisterExtension} field, or with {@code @ExtendWith} on a class, all
 * tests of the class share one cluster. In an instance field, or with {@code @ExtendWith} on a
 * method, each test gets a new one.
 */
public final class KvClusterExtension
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, ParameterResolver {
  private final KvCluster.Builder settings;
  private @Nullable KvCluster cluster;

  /** The classes and tests that are running. The last one to end closes the cluster. */
  private final Set<String> users = new HashSet<>();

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
    }
    return cluster;
  }

  /** Returns the client of the cluster. */
  public KvClient client() {
    return cluster().client();
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    EndOfClass end = () -> release(context);
    context.getStore(ExtensionContext.Namespace.create(this)).put(context.getUniqueId(), end);
    open(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    open(context);
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    release(context);
    if (cluster != null) {
      cluster.checkFailures();
    }
  }

  private synchronized void open(ExtensionContext context) {
    users.add(context.getUniqueId());
    cluster();
  }

  private synchronized void release(ExtensionContext context) {
    users.remove(context.getUniqueId());
    KvCluster closing = cluster;
    if (closing != null && users.isEmpty()) {
      cluster = null;
      closing.close();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == KvCluster.class || type == KvClient.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == KvCluster.class ? cluster() : client();
  }
}
