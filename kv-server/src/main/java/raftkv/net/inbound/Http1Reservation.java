package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;

/**
 * The memory for one large HTTP/1.1 request. It comes from the same budget as that of large gRPC
 * requests, so that both protocols take turns and together never overflow the node's queues.
 */
public final class Http1Reservation {

  /** The largest request that needs no reservation, as in gRPC. */
  public static final int EXEMPT_BYTES = 32 << 10;

  private final InboundBudget budget;
  private final Claim claim;
  private Runnable onGranted = () -> {};
  private boolean granted;

  /** Requests the memory for a connection on that thread. It may be granted immediately. */
  public Http1Reservation(InboundControl node, int bytes, EventExecutor thread) {
    this.budget = node.budget;
    this.claim = new Claim(new InboundBudget.Account(thread));
    budget.reserve(claim, bytes);
  }

  /** Whether the request may be received and handled. */
  public boolean isGranted() {
    return granted;
  }

  /** Sets the action for a later grant. It runs inside the budget, so it may only schedule work. */
  public void onGranted(Runnable action) {
    onGranted = action;
  }

  /** Frees the memory, or stops waiting for it. Idempotent. */
  public void release() {
    budget.release(claim);
  }

  private final class Claim implements InboundBudget.Holder {
    private final InboundBudget.Account account;
    private boolean checkedBefore;

    Claim(InboundBudget.Account account) {
      this.account = account;
    }

    @Override
    public InboundBudget.Account account() {
      return account;
    }

    @Override
    public void granted() {
      granted = true;
      onGranted.run();
    }

    /** A slow request gives way. The HTTP server's own limits still bound its size and time. */
    @Override
    public void checkProgress() {
      if (checkedBefore) {
        release();
      }
      checkedBefore = true;
    }

    /** Bytes that the client has sent too early stay in the socket. */
    @Override
    public int backlogBytes() {
      return 0;
    }

    @Override
    public void drop(String reason) {
      throw new IllegalStateException("a request without a backlog is never dropped");
    }
  }
}
