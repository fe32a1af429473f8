package raftkv.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.admin.http.HttpPort;
import raftkv.admin.http.Metrics;
import raftkv.admin.http.MonitoringPages;
import raftkv.admin.http.PageHandler;
import raftkv.api.CallMetrics;
import raftkv.net.http.HttpHandler;
import raftkv.ports.Disk;
import raftkv.ports.DurationHistogram;
import raftkv.ports.ExitCode;
import raftkv.server.runtime.MachineClock;
import raftkv.server.runtime.MeasuredDisk;
import raftkv.server.runtime.RequestThreads;
import raftkv.tls.NodeCertificate;

/**
 * The port for monitoring and what it measures. Without {@code --http-port}, calls and fsyncs are
 * not measured.
 */
final class Monitoring implements AutoCloseable {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");

  /** Enough for a few monitors while each waits for a stalled loop. */
  private static final int THREADS = 4;

  final CallMetrics calls;

  final MonitoringPages pages;
  final HttpHandler clientPortPages;
  final Disk disk;
  private final @Nullable HttpPort port;

  private Monitoring(
      CallMetrics calls,
      MonitoringPages pages,
      HttpHandler clientPortPages,
      Disk disk,
      @Nullable HttpPort port) {
    this.calls = calls;
    this.pages = pages;
    this.clientPortPages = clientPortPages;
    this.disk = disk;
    this.port = port;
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
    CallMetrics calls = new CallMetrics(MachineClock::nanos);
    DurationHistogram forces = new DurationHistogram();
    MonitoringPages pages =
        new MonitoringPages(version, new Metrics(calls, forces, disk::freeSpaceBytes));
    Executor renderers = RequestThreads.of("kv-" + config.self() + "-http", THREADS);
    HttpHandler shared =
        PageHandler.forClientPort(pages, names(config, config.listen()), renderers);
    ServerConfig.Http http = config.http();
    if (http == null) {
      return new Monitoring(calls, pages, shared, disk, null);
    }
    try {
      HttpPort port =
          HttpPort.open(
              new InetSocketAddress(http.listen(), http.port()),
              names(config, http.listen()),
              renderers,
              pages,
              http.isSecured() ? own : null);
      LOG.info(
          "monitoring on {}://{}:{}/metrics",
          http.isSecured() ? "https" : "http",
          http.listen(),
          port.number());
      return new Monitoring(calls, pages, shared, new MeasuredDisk(disk, forces), port);
    } catch (IOException | IllegalArgumentException e) {
      String address = http.port() + " on " + http.listen();
      throw new StartFailure(
          ExitCode.UNAVAILABLE, "--http-port " + address + " cannot be used: " + e.getMessage());
    }
  }

  private static Set<String> names(ServerConfig config, String listen) {
    Set<String> names = new TreeSet<>(config.httpHosts());
    names.add(listen);
    names.add(config.advertise().host());
    return names;
  }

  /** Uses another certificate for new connections. */
  void renew(NodeCertificate own) {
    if (port != null) {
      port.renew(own);
    }
  }

  /** Whether there is a port, so that measuring makes sense. */
  boolean isOpen() {
    return port != null;
  }

  @Override
  public void close() {
    if (port != null) {
      port.close();
    }
  }
}
