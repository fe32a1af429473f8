package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.api.ErrorTableTest.failure;

import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.errors.Outcome;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeRequest;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseGrantResponse;
import raftkv.proto.kv.v1.LeaseInfoRequest;
import raftkv.proto.kv.v1.LeaseInfoResponse;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.LeaseRevokeRequest;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.PutResponse;

/** Leases, and puts that name one or have a time of their own. */
@ParameterizedClass
@EnumSource(CallMode.class)
class LeaseMethodsTest {
  private final ServiceFixture service;

  LeaseMethodsTest(CallMode mode) {
    service = new ServiceFixture(mode).atNewestLevel();
  }

  @AfterEach
  void close() {
    service.close();
  }

  @Test
  void theKeysOfALeaseGoWithIt() {
    LeaseGrantResponse granted = service.kv.leaseGrant(grant(7).build());
    PutResponse put = service.kv.put(PutRequest.newBuilder().setKey("a").setLeaseId(7).build());

    assertThat(granted.getLeaseId()).isEqualTo(7);
    assertThat(granted.getTtlMs()).isEqualTo(5_000);
    assertThat(granted.getIndex()).isPositive();
    assertThat(put.getLeaseId()).isEqualTo(7);
    assertThat(put.getVersion()).isEqualTo(1);
    assertThat(get("a").getEntry().getLeaseId()).isEqualTo(7);
    assertThat(service.kv.leaseRevoke(revoke(7)).getDeleted()).isEqualTo(1);
    assertThat(get("a").getFound()).isFalse();
  }

  @Test
  void aPutWithATimeGetsALeaseOfItsOwn() {
    PutResponse put = service.kv.put(PutRequest.newBuilder().setKey("a").setTtlMs(50).build());

    assertThat(put.getLeaseId()).isPositive();
    assertThat(put.getModIndex()).isEqualTo(get("a").getEntry().getModIndex());
    assertThat(get("a").getEntry().getLeaseId()).isEqualTo(put.getLeaseId());
  }

  /** Copies of one request ask for the same lease, though the node chooses its id. */
  @Test
  void theNodeChoosesAnIdThatTheCopiesShare() {
    LeaseGrantRequest request = grant(0).setClientId("c").setSeqNum(1).build();

    long first = service.kv.leaseGrant(request).getLeaseId();
    LeaseGrantResponse again = service.kv.leaseGrant(request);
    long next = service.kv.leaseGrant(request.toBuilder().setSeqNum(2).build()).getLeaseId();
    long anonymous = service.kv.leaseGrant(grant(0).build()).getLeaseId();
    long other = service.kv.leaseGrant(grant(0).build()).getLeaseId();

    assertThat(again.getLeaseId()).isEqualTo(first);
    assertThat(again.getHeader().getDeduplicated()).isTrue();
    assertThat(List.of(first, next, anonymous, other)).doesNotHaveDuplicates();
    assertThat(List.of(first, next, anonymous, other)).allMatch(id -> id > 0);
    assertThat(
            service
                .kv
                .getRequestOutcome(
                    GetRequestOutcomeRequest.newBuilder().setClientId("c").setSeqNum(1).build())
                .getLeaseGrant()
                .getLeaseId())
        .isEqualTo(first);
  }

  @Test
  void aKeepAliveSaysHowLongTheLeaseLives() {
    service.requests.leaseTime = Outcome.of(new LeaseTime(5_000, 5_000));

    long ttl = service.kv.leaseKeepAlive(keepAlive(7)).getTtlMs();

    assertThat(ttl).isEqualTo(5_000);
    LeaseRequest asked = service.requests.lease;
    assertThat(asked.lease()).isEqualTo(7);
    assertThat(asked.renew()).isTrue();
  }

  @Test
  void infoHasTheTimeLeftAndTheKeysPageByPage() {
    service.kv.leaseGrant(grant(7).build());
    for (String key : List.of("c", "a", "b")) {
      service.kv.put(PutRequest.newBuilder().setKey(key).setLeaseId(7).build());
    }
    service.requests.leaseTime = Outcome.of(new LeaseTime(5_000, 1_200));

    LeaseInfoRequest request = LeaseInfoRequest.newBuilder().setLeaseId(7).setPageSize(2).build();
    LeaseInfoResponse first = service.kv.leaseInfo(request);
    LeaseInfoResponse second =
        service.kv.leaseInfo(request.toBuilder().setPageToken(first.getNextPageToken()).build());

    assertThat(first.getTtlMs()).isEqualTo(5_000);
    assertThat(first.getRemainingMs()).isEqualTo(1_200);
    assertThat(first.getKeyCount()).isEqualTo(3);
    assertThat(second.getNextPageToken()).isEmpty();
    List<String> keys = new ArrayList<>();
    first.getEntriesList().forEach(entry -> keys.add(entry.getKey()));
    second.getEntriesList().forEach(entry -> keys.add(entry.getKey()));
    assertThat(keys).containsExactly("a", "b", "c");
    assertThat(service.requests.lease.renew()).isFalse();
  }

  @Test
  void aLeaseThatIsNotThereIsAnError() {
    ServiceFixture.Seen seen = failure(() -> service.kv.leaseKeepAlive(keepAlive(7)));

    assertThat(seen.code()).isEqualTo(Code.NOT_FOUND);
    assertThat(seen.reason()).isEqualTo("LEASE_NOT_FOUND");
    assertThat(seen.value("lease_id")).isEqualTo("7");
    assertThat(failure(() -> service.kv.leaseRevoke(revoke(7))).reason())
        .isEqualTo("LEASE_NOT_FOUND");
    service.kv.leaseGrant(grant(7).build());
    assertThat(failure(() -> service.kv.leaseGrant(grant(7).build())).reason())
        .isEqualTo("LEASE_EXISTS");
  }

  private raftkv.proto.kv.v1.GetResponse get(String key) {
    return service.kv.get(GetRequest.newBuilder().setKey(key).build());
  }

  private static LeaseGrantRequest.Builder grant(long lease) {
    return LeaseGrantRequest.newBuilder().setLeaseId(lease).setTtlMs(5_000);
  }

  private static LeaseRevokeRequest revoke(long lease) {
    return LeaseRevokeRequest.newBuilder().setLeaseId(lease).build();
  }

  private static LeaseKeepAliveRequest keepAlive(long lease) {
    return LeaseKeepAliveRequest.newBuilder().setLeaseId(lease).build();
  }
}
