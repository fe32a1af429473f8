package raftkv.spring;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;
import raftkv.client.CacheView;
import raftkv.client.KvCache;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.WatchEvent;
import raftkv.spring.internal.KnownCluster;

/**
 * Follows the imported prefixes with one {@link KvCache} each, and applies their changes. It starts
 * after the application's beans are created, so they all see the same revision. It has its own
 * client, because the application's bean may belong to another cluster or user.
 */
final class ConfigRefresher implements SmartLifecycle, DisposableBean {
  private static final Log LOG = LogFactory.getLog(ConfigRefresher.class);
  private static final long FIRST_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 5_000;

  /** How long shutdown waits for an event listener that ignores the interrupt. */
  private static final long STOP_MILLIS = 5_000;

  private final ConfigurableApplicationContext context;
  private final LiveConfig live;
  private final RaftKvProperties properties;
  private final List<ImportedProperties> imports;
  private final boolean refreshes;

  /** What the environment has. Owned by the current run's thread. */
  private volatile List<ImportedKeys> applied;

  private final Staleness staleness = new Staleness();
  private final AtomicLong rejections = new AtomicLong();
  private volatile @Nullable Run run;
  private volatile String state = "loaded at startup";

  ConfigRefresher(ConfigurableApplicationContext context, LiveConfig live) {
    this.context = context;
    this.live = live;
    properties = RaftKvProperties.of(context.getEnvironment());
    imports = ImportedProperties.in(context.getEnvironment());
    applied = imports.stream().map(ImportedProperties::keys).toList();
    refreshes = properties.isActive(context.getEnvironment()) && properties.config().refresh();
    if (refreshes) {
      ImportedProperties.requireLive(context.getEnvironment());
    }
  }

  /** Describes the last refresh for the health indicator; null if there is nothing to refresh. */
  @Nullable String state() {
    return isEnabled() ? state : null;
  }

  long stalenessNanos() {
    return staleness.nanos();
  }

  long rejections() {
    return rejections.get();
  }

  boolean isEnabled() {
    return refreshes && !applied.isEmpty();
  }

  @Override
  public void start() {
    if (isEnabled()) {
      Run started = new Run();
      run = started;
      started.thread.start();
    }
  }

  @Override
  public boolean isRunning() {
    return run != null;
  }

  @Override
  public void stop() {
    Run stopped = run;
    run = null;
    if (stopped == null) {
      return;
    }
    stopped.client.close();
    if (!stopped.thread.equals(Thread.currentThread())) {
      stopped.thread.interrupt();
      try {
        stopped.thread.join(STOP_MILLIS);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Spring Boot 3 does not stop its beans if the start fails late. */
  @Override
  public void destroy() {
    stop();
  }

  /** Returns false if the change is rejected. */
  private boolean apply(List<ImportedKeys> next, long index) {
    Set<String> changed = new HashSet<>();
    for (int i = 0; i < next.size(); i++) {
      changed.addAll(next.get(i).changesSince(applied.get(i)));
    }
    ConfigChangedEvent event = new ConfigChangedEvent(changed, index);
    if (changed.isEmpty()) {
      state = "applied index " + index;
      return true;
    }
    try {
      live.apply(imports, next);
    } catch (RuntimeException invalid) {
      rejections.incrementAndGet();
      state = "rejected the changes of " + event.keys() + " at index " + index;
      Throwable root = NestedExceptionUtils.getRootCause(invalid);
      String why = invalid.getMessage() + (root == null ? "" : ": " + root.getMessage());
      LOG.error("Kept the last valid configuration, and " + state + ": " + why);
      return false;
    }
    applied = next;
    state = "applied index " + index;
    LOG.info("Configuration changed at index " + index + ": " + event.keys());
    try {
      context.publishEvent(event);
    } catch (Throwable thrown) {
      LOG.error("A listener of ConfigChangedEvent failed", thrown);
    }
    return true;
  }

  /** The client and the thread, from one start to the next stop. */
  private final class Run implements KvCache.Listener {
    private final KvClient client = properties.newClient();
    private final Thread thread = new Thread(this::work, "raftkv-config");

    /** Holds at most one signal, so changes that arrive during a refresh are merged. */
    private final BlockingQueue<Boolean> news = new ArrayBlockingQueue<>(1);

    private long pauseMillis = FIRST_PAUSE_MILLIS;

    Run() {
      thread.setDaemon(true);
    }

    @Override
    public synchronized void changed(CacheView view, List<WatchEvent> changes) {
      staleness.fallBehind();
      news.offer(true);
    }

    @Override
    public void stopped(KvException cause) {
      news.offer(true);
    }

    private void work() {
      while (equals(run)) {
        try {
          followOrPause();
        } catch (InterruptedException interrupted) {
          LOG.debug("Interrupted by shutdown, or by a listener");
        }
      }
    }

    /** Caches survive outages, but not a denial or a restore. New ones recover from those. */
    private void followOrPause() throws InterruptedException {
      Map<String, KvCache> caches = new HashMap<>();
      try {
        for (ImportedKeys source : applied) {
          source.prefixes().forEach(prefix -> caches.computeIfAbsent(prefix, client::cache));
        }
        follow(caches);
        return;
      } catch (RuntimeException failed) {
        if (!equals(run)) {
          return;
        }
        String earlier = state;
        state = "cannot refresh: " + failed.getMessage();
        boolean newRefusal = failed instanceof IllegalStateException && !state.equals(earlier);
        if (pauseMillis == FIRST_PAUSE_MILLIS || newRefusal) {
          LOG.warn("Cannot refresh the configuration, and will keep trying: " + failed);
        }
      } finally {
        staleness.fallBehind();
        caches.values().forEach(KvCache::close);
      }
      Thread.sleep(pauseMillis);
      pauseMillis = Math.min(2 * pauseMillis, MAX_PAUSE_MILLIS);
    }

    private void follow(Map<String, KvCache> caches) throws InterruptedException {
      KnownCluster known = ImportedProperties.clusterOf(imports);
      String clusterId = admit(known, caches);
      caches.values().forEach(cache -> cache.addListener(this));
      while (equals(run)) {
        news.take();
        caches.values().forEach(cache -> known.observe(clusterId, cache.view().index()));
        refresh(caches);
      }
    }

    /** Returns the id of the caches' cluster, or throws if its keys must not replace ours. */
    private String admit(KnownCluster known, Map<String, KvCache> caches) {
      ListPage position = ConfigImport.position(client, applied.get(0).prefixes().get(0));
      String id = position.by().clusterId();
      if (known.isSuccessor(id, position.index())
          && caches.values().stream().allMatch(cache -> cache.view().size() == 0)
          && applied.stream().anyMatch(keys -> keys.names().length > 0)) {
        throw new IllegalStateException(
            "the nodes now belong to another cluster (" + id + "), which has no imported key");
      }
      String refusal = known.observe(id, position.index());
      if (refusal != null) {
        throw new IllegalStateException(refusal);
      }
      return id;
    }

    /**
     * Each cache advances separately, but a transaction may span prefixes. So those that are behind
     * the newest cache are read from the cluster, at its index.
     */
    private void refresh(Map<String, KvCache> caches) {
      Map<String, CacheView> views = new HashMap<>();
      caches.forEach((prefix, cache) -> {
        KvException failure = cache.failure();
        if (failure != null) {
          throw failure;
        }
        views.put(prefix, cache.view());
      });
      long index = views.values().stream().mapToLong(CacheView::index).max().orElseThrow();
      List<ImportedKeys> next =
          applied.stream().map(s -> s.read(prefix -> at(index, prefix, views))).toList();
      if (apply(next, index)) {
        caughtUp(caches);
      }
      if (pauseMillis != FIRST_PAUSE_MILLIS) {
        pauseMillis = FIRST_PAUSE_MILLIS;
        LOG.info("The configuration is being refreshed again");
      }
    }

    private synchronized void caughtUp(Map<String, KvCache> caches) {
      if (news.isEmpty()) {
        staleness.match(caches.values());
      }
    }

    private Iterable<KvEntry> at(long index, String prefix, Map<String, CacheView> views) {
      CacheView view = views.get(prefix);
      return view != null && view.index() == index
          ? view
          : ConfigImport.list(client, prefix, index);
    }
  }
}
