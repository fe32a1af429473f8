package raftkv.cli;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.local.LocalAddress;
import io.grpc.netty.shaded.io.netty.channel.local.LocalChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.netty.shaded.io.netty.util.internal.logging.InternalLoggerFactory;
import io.grpc.netty.shaded.io.netty.util.internal.logging.JdkLoggerFactory;
import java.security.Security;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.options.Version;
import raftkv.proto.kv.v1.GetResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;

/**
 * Configures and loads gRPC and Netty on a second thread, while picocli parses the arguments. Each
 * of the two takes about a third of a short call.
 *
 * <p>No other thread may use those libraries before {@link #await} returns. It would miss the
 * settings, and two threads that initialize the same classes can deadlock.
 */
final class GrpcStartup implements Runnable {
  private static final String NETTY = "io.grpc.netty.shaded.io.netty.";
  private static final String NAME = "kv-cli-startup";

  private final Thread thread = new Thread(this, NAME);

  /** Referenced here, because a logger that is garbage-collected loses its level. */
  private @Nullable Logger log;

  private @Nullable Logger taskLog;

  void start() {
    thread.start();
  }

  /** Returns at once if it was not started. */
  void await() {
    try {
      thread.join();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void run() {
    System.setProperty("raftkv.agent", "kv-cli/" + Version.number());
    configureNetty();
    disableLog();
    try {
      loadClasses();
    } catch (RuntimeException | LinkageError failed) {
      // A command that needs the network fails for the same reason, and reports it.
    }
  }

  /**
   * Sets properties that Netty would otherwise determine itself, which takes 100 ms per call. Has
   * to run before the first class of Netty is loaded.
   */
  private static void configureNetty() {
    System.setProperty(NETTY + "transport.noNative", "true");
    System.setProperty(NETTY + "allocator.type", "unpooled");
    System.setProperty(NETTY + "jfr.enabled", "false");
    System.setProperty(NETTY + "leakDetection.level", "disabled");
    System.setProperty(NETTY + "machineId", "00:00:00:00:00:01");
    System.setProperty(NETTY + "processId", "1");
    // A recreated container has a new address.
    Security.setProperty("networkaddress.cache.ttl", "0");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
  }

  /**
   * Turns gRPC's log off. Commands report errors themselves, and gRPC would print a stack trace for
   * an unknown host. Netty would start Log4j if it finds it, as in an installation, which has one
   * jar for client and node.
   */
  private void disableLog() {
    log = Logger.getLogger("io.grpc");
    log.setLevel(Level.OFF);
    // No command learns that a task of Netty's has thrown.
    taskLog = Logger.getLogger(NETTY + "util.concurrent.AbstractEventExecutor");
    taskLog.setLevel(Level.WARNING);
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
  }

  /** Starts a call to an address inside this process, where nobody listens. It needs no socket. */
  private static void loadClasses() {
    EventLoopGroup loop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory(NAME, true), NioIoHandler.newFactory());
    try {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(new LocalAddress(NAME))
              .overrideAuthority(NAME)
              .channelType(LocalChannel.class, LocalAddress.class)
              .eventLoopGroup(loop)
              .usePlaintext()
              .directExecutor()
              .disableRetry()
              .build();
      CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES);
      channel
          .newCall(KvServiceGrpc.getGetMethod(), options)
          .start(new ClientCall.Listener<GetResponse>() {}, new Metadata());
      channel.shutdownNow();
    } finally {
      // A thread that waits in a selector would delay the JVM's exit by 300 ms.
      var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }
}
