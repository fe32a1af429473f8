package raftkv.net.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultEventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two connections on different threads share the budget. */
@Timeout(60)
class InboundBudgetTest {
  private final InboundBudget budget =
      new InboundBudget(new InboundLimits(4, 16, 100, 100, 1, 100));
  private final Call first = new Call();
  private final Call second = new Call();

  @AfterEach
  void close() {
    for (Call call : List.of(first, second)) {
      var _ = call.thread.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  @Test
  void memoryThatOneThreadFreesIsGrantedOnTheOther() throws Exception {
    first.run(() -> budget.reserve(first, 80));
    second.run(() -> budget.reserve(second, 80));
    assertThat(second.events()).isEmpty();

    first.run(() -> budget.release(first));

    assertThat(second.events()).containsExactly("granted");
  }

  @Test
  void grantThatArrivesAfterTheCallHasEndedIsVoid() throws Exception {
    first.run(() -> budget.reserve(first, 80));
    second.run(() -> budget.reserve(second, 80));

    second.run(() -> {
      var _ = first.thread.submit(() -> budget.release(first)).syncUninterruptibly();
      budget.remove(second);
    });

    assertThat(second.events()).isEmpty();
    assertThat(budget.isEmpty()).isTrue();
  }

  @Test
  void heaviestConnectionLosesItsCallOnItsOwnThread() throws Exception {
    first.receive(60);
    second.receive(60);

    assertThat(first.events()).containsExactly("dropped");
    assertThat(second.events()).isEmpty();
  }

  @Test
  void callWhoseHandlerHasReadMeanwhileIsKept() throws Exception {
    first.receive(70);
    first.run(() -> first.unread = 10);
    second.receive(60);

    assertThat(first.events()).isEmpty();
    assertThat(second.events()).isEmpty();
  }

  private final class Call implements InboundBudget.Holder {
    final EventExecutor thread = new DefaultEventExecutor();
    private final InboundBudget.Account account = new InboundBudget.Account(thread);
    private final List<String> events = new CopyOnWriteArrayList<>();
    int unread;

    void run(Runnable step) throws Exception {
      thread.submit(step).get();
    }

    void receive(int bytes) throws Exception {
      run(() -> {
        unread = bytes;
        budget.received(this);
      });
    }

    List<String> events() throws Exception {
      run(() -> {});
      return events;
    }

    private void record(String event) {
      events.add(thread.inEventLoop() ? event : event + " on another thread");
    }

    @Override
    public InboundBudget.Account account() {
      return account;
    }

    @Override
    public void granted() {
      record("granted");
    }

    @Override
    public int backlogBytes() {
      assertThat(thread.inEventLoop()).isTrue();
      return unread;
    }

    @Override
    public void checkProgress() {
      record("checked");
    }

    @Override
    public void drop(String reason) {
      record("dropped");
    }
  }
}
