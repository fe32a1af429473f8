package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import raftkv.net.inbound.InboundControl;
import raftkv.net.inbound.InboundLimits;

/** Which connections count as clients, and which are kept above the limit. */
class ConnectionsTest {
  private static final SocketAddress HERE = InetSocketAddress.createUnresolved("here", 9001);

  private final EmbeddedChannel listener = new EmbeddedChannel();
  private final Connections connections =
      new Connections(
          new RateLimitedLog(listener.eventLoop().ticker()::nanoTime),
          null,
          new InboundControl(InboundLimits.of(768 << 20, 768 << 20, 1 << 20), reason -> {}));
  private int ports;

  ConnectionsTest() {
    listener.freezeTime();
    listener.pipeline().addLast(connections);
    connections.limitClients(2, "raise it");
  }

  @Test
  void clientsAreKeptUpToTheLimitAndTheNextOneForASecond() {
    Caller first = accept();
    Caller second = accept();
    assertThat(connections.isExceededBy(HERE, second.address)).isFalse();

    Caller third = accept();

    assertThat(connections.isExceededBy(HERE, third.address)).isTrue();
    assertThat(connections.clients()).isEqualTo(2);
    pass(999);
    assertThat(third.isOpen()).isTrue();
    pass(1);
    assertThat(third.isOpen()).isFalse();
    assertThat(first.isOpen() && second.isOpen()).isTrue();
  }

  @Test
  void theNewestClientsAreDismissedButNoMember() {
    connections.limitClients(3, "raise it");
    Caller oldest = accept();
    Caller newer = accept();
    Caller member = accept();
    connections.markAsMember(transportOf(member));

    connections.dismissBeyond(1);
    awaitDismissal(oldest, newer, member);

    assertThat(newer.isOpen()).isFalse();
    assertThat(oldest.isOpen() && member.isOpen()).isTrue();
  }

  @Test
  void backupIsDismissedLast() {
    Caller oldest = accept();
    Caller backup = accept();
    connections.keepForBackup(HERE, backup.address);

    connections.dismissBeyond(1);
    awaitDismissal(oldest, backup);

    assertThat(oldest.isOpen()).isFalse();
    assertThat(backup.isOpen()).isTrue();
  }

  @Test
  void aFewBackupsAreKeptAboveTheLimit() {
    accept();
    accept();
    List<Caller> backups =
        Stream.generate(this::acceptBackup).limit(Connections.BACKUP_PLACES).toList();
    Caller oneTooMany = acceptBackup();
    pass(1_000);
    assertThat(backups).allMatch(Caller::isOpen);
    assertThat(oneTooMany.isOpen()).isFalse();

    var _ = backups.get(0).close();
    Caller next = acceptBackup();
    pass(1_000);

    assertThat(next.isOpen()).isTrue();
  }

  private Caller acceptBackup() {
    Caller caller = accept();
    connections.keepForBackup(HERE, caller.address);
    return caller;
  }

  private static void awaitDismissal(Caller... callers) {
    for (Caller each : callers) {
      each.runPendingTasks();
      each.advanceTimeBy(1, TimeUnit.SECONDS);
      each.runScheduledPendingTasks();
      each.runPendingTasks();
    }
  }

  @Test
  void memberIsKeptAboveTheLimit() {
    accept();
    accept();
    Caller member = accept();

    connections.markAsMember(transportOf(member));
    pass(10_000);

    assertThat(member.isOpen()).isTrue();
    assertThat(connections.clients()).isEqualTo(2);
    assertThat(connections.isExceededBy(HERE, member.address)).isFalse();
  }

  @Test
  void memberDoesNotCountAsAClient() {
    Caller member = accept();
    connections.markAsMember(transportOf(member));
    accept();

    Caller second = accept();
    pass(10_000);

    assertThat(second.isOpen()).isTrue();
    assertThat(connections.clients()).isEqualTo(2);
  }

  @Test
  void freePlaceGoesToAConnectionOnTrial() {
    Caller first = accept();
    accept();
    Caller waiting = accept();

    var _ = first.close();
    pass(10_000);

    assertThat(waiting.isOpen()).isTrue();
    assertThat(connections.clients()).isEqualTo(2);
    assertThat(connections.isExceededBy(HERE, waiting.address)).isFalse();
  }

  /** However many connections arrive, a member can connect, and the node can open files. */
  @Test
  void connectionsOnTrialAreLimitedAndTheOldestIsClosed() {
    accept();
    accept();
    List<Caller> crowd = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      crowd.add(accept());
    }

    assertThat(crowd.stream().filter(EmbeddedChannel::isOpen))
        .hasSize(Connections.MAX_TRIALS)
        .containsExactlyElementsOf(crowd.subList(100 - Connections.MAX_TRIALS, 100));
  }

  private Caller accept() {
    Caller caller = new Caller(InetSocketAddress.createUnresolved("there", ++ports));
    listener.writeInbound(caller);
    return caller;
  }

  private void pass(long millis) {
    listener.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    listener.runScheduledPendingTasks();
  }

  private static Attributes transportOf(Caller caller) {
    return Attributes.newBuilder()
        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, HERE)
        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, caller.address)
        .build();
  }

  /** The node's end of a connection. */
  private static final class Caller extends EmbeddedChannel {
    private final SocketAddress address;

    Caller(SocketAddress address) {
      this.address = address;
    }

    @Override
    public SocketAddress localAddress() {
      return HERE;
    }

    @Override
    public @Nullable SocketAddress remoteAddress() {
      return address;
    }
  }
}
