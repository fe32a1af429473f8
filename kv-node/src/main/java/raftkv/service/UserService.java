package raftkv.service;

import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.raft.Bytes;
import raftkv.service.auth.AuditLog;
import raftkv.service.auth.AuthRefusals;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.Credentials;
import raftkv.state.KvStateMachine;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.ForgetClientIds;
import raftkv.state.model.KvCommand;

/** Serves logins, and the changes that are audited. Called on the loop. */
public final class UserService {
  private final KvService service;
  private final KvStateMachine machine;
  private final Authenticator authenticator;
  private final Supplier<@Nullable String> openMembers;

  /**
   * Creates the service.
   *
   * @param openMembers says which members would accept peer calls from anybody; null if none would
   */
  public UserService(
      KvService service,
      KvStateMachine machine,
      Authenticator authenticator,
      Supplier<@Nullable String> openMembers) {
    this.service = service;
    this.machine = machine;
    this.authenticator = authenticator;
    this.openMembers = openMembers;
  }

  /** Checks a password against a linearizable state, and responds with a token. */
  public <A> void logIn(
      String name,
      String password,
      long deadlineNanos,
      Responder<A> responder,
      Function<String, A> response) {
    Consumer<Outcome<String>> respond =
        proceed(responder, token -> responder.succeed(response.apply(token)));
    service.whenReadable(
        KvService.linearizable(deadlineNanos),
        responder,
        () -> authenticator.logIn(name, password, responder.credentials(), deadlineNanos, respond));
  }

  /** Hashes a new password. The responder gets only a refusal or failure. */
  public void whenHashed(
      String password, long deadlineNanos, Responder<?> responder, Consumer<Bytes> action) {
    authenticator.hash(
        password, responder.credentials(), deadlineNanos, proceed(responder, action));
  }

  private <T> Consumer<Outcome<T>> proceed(Responder<?> responder, Consumer<T> action) {
    return service.contain(
        responder,
        outcome -> {
          Refusal refusal = outcome.refusal();
          if (refusal == null) {
            action.accept(outcome.get());
          } else {
            responder.refuse(refusal);
          }
        });
  }

  /** Turns authentication on, unless peer calls would bypass it. */
  public <A> void enable(long deadlineNanos, Responder<A> responder, Supplier<A> response) {
    String open = machine.isAuthEnabled() ? null : openMembers.get();
    if (open == null) {
      change(new AuthChange.Enable(authenticator.newSecret()), deadlineNanos, responder, response);
    } else {
      responder.refuse(AuthRefusals.membersOpen(open));
    }
  }

  /** Replicates a change. If it was applied or may have been, the audit log has it first. */
  public <A> void change(
      AuthChange change, long deadlineNanos, Responder<A> responder, Supplier<A> response) {
    writeAudited(new AuthCommand(change), deadlineNanos, responder, response);
  }

  /** Audited like a {@link #change}, because it can let a write be applied twice. */
  public <A> void forgetClientIds(
      long deadlineNanos, Responder<A> responder, Supplier<A> response) {
    writeAudited(new ForgetClientIds(), deadlineNanos, responder, response);
  }

  private <A> void writeAudited(
      KvCommand.Operation command,
      long deadlineNanos,
      Responder<A> responder,
      Supplier<A> response) {
    AuthChange change = command instanceof AuthCommand auth ? auth.change() : null;
    Credentials caller = responder.credentials();
    Consumer<Refusal> refused =
        refusal -> {
          if (refusal.fate() == Refusal.Fate.NOT_APPLIED) {
            responder.refuse(refusal);
          } else {
            audit(change, refusal.fate(), responder, () -> responder.refuse(refusal));
          }
        };
    Runnable succeed = () -> responder.succeed(response.get());
    service.write(
        command,
        WriteRequest.Routing.ANY,
        KvService.Acknowledge.APPLIED_HERE,
        deadlineNanos,
        new Callbacks<>(
            caller,
            done -> audit(change, Refusal.Fate.APPLIED, responder, succeed),
            refused,
            responder::fail,
            responder::isAbandoned),
        done -> done);
  }

  private void audit(
      @Nullable AuthChange change, Refusal.Fate fate, Responder<?> responder, Runnable respond) {
    AuditLog.Subject subject = responder.credentials().subject();
    Consumer<Runnable> contained = service.contain(responder, Runnable::run);
    authenticator
        .audit()
        .changed(subject, change, fate, machine.auth(), () -> contained.accept(respond));
  }
}
