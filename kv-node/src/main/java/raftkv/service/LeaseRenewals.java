package raftkv.service;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.service.auth.Credentials;

/**
 * The renewals of one keep-alive stream, with at most one in flight per lease. etcd's Go client
 * repeats a renewal every 500 ms until it has a response, which would multiply the load on a leader
 * that is already slow.
 *
 * <p>Repeats share the <i>next</i> renewal. The one in flight may have restarted the lease before
 * they were sent, so its response would promise them too much (safety rule 10.3). The stream bounds
 * their number. Owned by the loop.
 */
public final class LeaseRenewals {
  private final KvService service;
  private final Requests requests;
  private final Map<Long, Renewal> inFlight = new HashMap<>();

  /** Creates the renewals of a stream, whose requests all have the same credentials. */
  public LeaseRenewals(KvService service, Requests requests) {
    this.service = service;
    this.requests = requests;
  }

  /** Renews a lease, now or when its renewal in flight has ended. */
  public void renew(long lease, Responder<LeaseTime> responder) {
    Renewal running = inFlight.get(lease);
    if (running == null) {
      start(lease, new ArrayList<>(List.of(responder)));
    } else {
      running.repeats.add(responder);
    }
  }

  /** The number of leases that have a renewal in flight. */
  public int inFlight() {
    return inFlight.size();
  }

  private void start(long lease, List<Responder<LeaseTime>> responders) {
    Renewal renewal = new Renewal(lease, responders);
    inFlight.put(lease, renewal);
    long deadline = requests.nowNanos() + RequestDeadline.DEFAULT_NANOS;
    service.lease(new LeaseRequest(lease, true, deadline), renewal, time -> time);
  }

  private final class Renewal implements Responder<LeaseTime> {
    final long lease;
    final List<Responder<LeaseTime>> responders;
    final List<Responder<LeaseTime>> repeats = new ArrayList<>(0);

    Renewal(long lease, List<Responder<LeaseTime>> responders) {
      this.lease = lease;
      this.responders = responders;
    }

    @Override
    public Credentials credentials() {
      return responders.get(0).credentials();
    }

    @Override
    public void succeed(LeaseTime time) {
      end(responder -> responder.succeed(time));
    }

    @Override
    public void refuse(Refusal refusal) {
      end(responder -> responder.refuse(refusal));
    }

    @Override
    public void fail(RuntimeException failure) {
      end(responder -> responder.fail(failure));
    }

    /** Called a second time, with the failure, if a responder throws. */
    private void end(Consumer<Responder<LeaseTime>> outcome) {
      responders.forEach(outcome);
      if (inFlight.remove(lease, this) && !repeats.isEmpty()) {
        start(lease, repeats);
      }
    }
  }
}
