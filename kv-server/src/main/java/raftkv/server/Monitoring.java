package raftkv.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.api.CallMetrics;
import raftkv.errors.Causes;
import raftkv.errors.ExitCode;
import raftkv.monitoring.HttpPort;
import raftkv.monitoring.LocalNode;
import raftkv.monitoring.Metrics;
import raftkv.monitoring.MonitoringPages;
import raftkv.monitoring.PageHandler;
import raftkv.monitoring.health.HealthMonitor;
import raftkv.monitoring.health.LocalFacts;
import raftkv.net.http.HttpHandler;
import raftkv.ports.Disk;
import raftkv.ports.DurationHistogram;
import raftkv.server.runtime.MachineClock;
import raftkv.server.runtime.MeasuredDisk;
import raftkv.server.runtime.PeriodicWorker;
import raftkv.server.runtime.RequestThreads;
import raftkv.storage.DataDirectory;
import raftkv.tls.NodeCertificate;

/**
 * A node's measurements and health, and their pages on the ports of the API and the monitoring
 * port.
 */
final class Monitoring implements AutoCloseable {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");

  /** Enough for a few monitors while each waits for a stalled loop. */
  private static final int THREADS = 4;

  final CallMetrics calls = new CallMetrics(MachineClock::nanos);
  final HealthMonitor health;
  final MonitoringPages pages;
  final HttpHandler apiPortPages;
  final Disk disk;
  private final PeriodicWorker healthWorker = new PeriodicWorker();
  private final @Nullable HttpPort port;

  private Monitoring(
      ServerConfig config, @Nullable NodeCertificate own, String version, Disk disk) {
    LocalFacts local =
        new LocalFacts(
            url(config), disk::freeSpaceBytes, MachineClock::nanos, MachineClock::wallMillis);
    local.setClientPortClosed(config.clientPort() != null);
    this.health = new HealthMonitor(config.self(), local, HealthMonitor.STALL, healthWorker::wake);
    DurationHistogram forces = new DurationHistogram();
    DurationHistogram checkpointForces = new DurationHistogram();
    Metrics metrics =
        new Metrics(
            config.self(),
            config.etcdVersion(),
            calls,
            forces,
            disk::freeSpaceBytes,
            health,
            checkpointForces,
            local::isClientPortClosed);
    LocalNode node =
        new LocalNode(config.self(), version, MachineClock::nanos, MachineClock::wallMillis);
    this.pages = new MonitoringPages(node, metrics);
    Executor renderers = RequestThreads.of("kv-" + config.self() + "-http", THREADS);
    this.apiPortPages =
        PageHandler.forApiPorts(pages, names(config, config.listen()), url(config), renderers);
    ServerConfig.Http http = config.http();
    this.port = http == null ? null : openPort(config, http, own, renderers, pages);
    this.disk = new MeasuredDisk(disk, forces, checkpointForces, Monitoring::isWal);
  }

  /**
   * Opens the port if the configuration has one.
   *
   * @param own this node's certificate; null without TLS
   * @param disk the data directory's
   * @throws StartFailure if the port cannot be used
   */
  static Monitoring open(
      ServerConfig config, @Nullable NodeCertificate own, String version, Disk disk) {
    Monitoring monitoring = new Monitoring(config, own, version, disk);
    monitoring.healthWorker.start(
        "kv-" + config.self() + "-monitor", HealthMonitor.INTERVAL, monitoring.health::check);
    return monitoring;
  }

  private static HttpPort openPort(
      ServerConfig config,
      ServerConfig.Http http,
      @Nullable NodeCertificate own,
      Executor renderers,
      MonitoringPages pages) {
    try {
      HttpPort port =
          HttpPort.open(
              new InetSocketAddress(http.listen(), http.port()),
              names(config, http.listen()),
              MachineClock::wallMillis,
              renderers,
              pages,
              http.isSecured() ? own : null);
      LOG.info("monitoring on {}://{}:{}/metrics", scheme(http), http.listen(), port.number());
      LOG.info("status page: {}", url(config));
      return port;
    } catch (IOException | IllegalArgumentException e) {
      String address = http.port() + " on " + http.listen();
      throw new StartFailure(
          ExitCode.UNAVAILABLE, "--http-port " + address + " cannot be used: " + Causes.message(e));
    }
  }

  /** Where others find the status page; empty without a port. */
  private static String url(ServerConfig config) {
    ServerConfig.Http http = config.http();
    if (http == null) {
      return "";
    }
    if (http.advertise() != null) {
      return scheme(http) + "://" + http.advertise();
    }
    String host = NodeAddress.isWildcard(http.listen()) ? config.advertise().host() : http.listen();
    return scheme(http) + "://" + new NodeAddress(host, http.port());
  }

  private static String scheme(ServerConfig.Http http) {
    return http.isSecured() ? "https" : "http";
  }

  private static boolean isWal(String file) {
    return file.startsWith(DataDirectory.SEGMENT_PREFIX);
  }

  private static Set<String> names(ServerConfig config, String listen) {
    Set<String> names = new TreeSet<>(config.httpHosts());
    names.add(listen);
    names.add(config.advertise().host());
    ServerConfig.Http http = config.http();
    if (http != null && http.advertise() != null) {
      names.add(http.advertise().host());
    }
    return names;
  }

  /** Lets the port's connections use at most this many descriptors. Returns how many they may. */
  int limitConnections(int descriptors) {
    return port == null ? 0 : port.limitConnections(descriptors);
  }

  /** Uses another certificate for new connections. */
  void renew(NodeCertificate own) {
    if (port != null) {
      port.renew(own);
    }
  }

  @Override
  public void close() {
    healthWorker.close();
    if (port != null) {
      port.close();
    }
  }
}
