package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;

class PendingRequestsTest {
  private final NodeContext context = Contexts.blank();
  private final PendingRequests.Limit limit = new PendingRequests.Limit("requests", 3);
  private final PendingRequests<String, PendingRequest<String>> table =
      new PendingRequests<>(context, limit, this::onDeadline);
  private final List<String> answers = new ArrayList<>();

  private void onDeadline(PendingRequest<String> request) {
    table.finish(request, Outcome.of("late"));
  }

  private PendingRequest<String> request(String name) {
    return new PendingRequest<>(outcome -> {
      Refusal refusal = outcome.refusal();
      answers.add(name + " " + (refusal == null ? outcome.get() : refusal.reason()));
    });
  }

  private PendingRequest<String> admitted(String name, long deadlineNanos) {
    PendingRequest<String> request = request(name);
    assertThat(table.admit(request, deadlineNanos)).isTrue();
    return request;
  }

  @Test
  void tablesShareALimitUntilARequestFinishes() {
    var other = new PendingRequests<String, PendingRequest<String>>(context, limit, late -> {});
    PendingRequest<String> first = admitted("a", 10);
    admitted("b", 10);
    admitted("c", 10);

    assertThat(other.admit(request("d"), 10)).isFalse();
    table.finish(first, Outcome.of("done"));
    assertThat(other.admit(request("e"), 10)).isTrue();

    assertThat(answers).containsExactly("d OVERLOADED", "a done");
    assertThat(limit.used()).isEqualTo(3);
  }

  @Test
  void endedNodeAdmitsNothing() {
    context.state.end();

    assertThat(table.admit(request("a"), 10)).isFalse();

    assertThat(answers).containsExactly("a NOT_READY");
    assertThat(limit.used()).isZero();
    assertThat(context.deadlines.size()).isZero();
  }

  @Test
  void requestFinishesOnceAndOthersKeepTheirDeadlines() {
    PendingRequest<String> first = admitted("a", 10);
    admitted("b", 30);
    PendingRequest<String> third = admitted("c", 20);

    table.finish(first, Outcome.of("done"));
    table.finish(first, Outcome.of("again"));
    context.deadlines.expire(20);
    table.finish(third, Outcome.of("done"));

    assertThat(answers).containsExactly("a done", "c late");
    assertThat(limit.used()).isOne();
    assertThat(context.deadlines.size()).isOne();
  }

  @Test
  void allFinishInTheOrderOfAdmission() {
    PendingRequest<String> first = admitted("a", 30);
    admitted("b", 20);
    admitted("c", 10);
    table.finish(first, Outcome.of("done"));

    table.finishAll(Outcome.of("ended"));

    assertThat(answers).containsExactly("a done", "b ended", "c ended");
    assertThat(limit.used()).isZero();
    assertThat(context.deadlines.size()).isZero();
  }

  @Test
  void callbackCannotChangeTheOutcomeOfTheOthers() {
    table.admit(
        new PendingRequest<>(outcome -> {
          table.finishAll(Outcome.of("second"));
          admitted("c", 10);
        }),
        10);
    admitted("b", 10);

    table.finishAll(Outcome.of("first"));

    assertThat(answers).containsExactly("b first");
    assertThat(table.size()).isOne();
  }
}
