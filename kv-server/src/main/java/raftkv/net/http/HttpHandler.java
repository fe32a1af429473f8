package raftkv.net.http;

/** Responds to the requests of a port. Called on its network thread, so it must not block. */
public interface HttpHandler {

  /** Handles a complete request. The response may follow later. */
  void handle(Request request, Exchange exchange);

  /** Responds to a request that is malformed or exceeds a limit. */
  void reject(int status, String reason, Exchange exchange);
}
