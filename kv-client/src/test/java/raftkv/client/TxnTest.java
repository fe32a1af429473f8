package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.client.Fixture.refuse;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.client.fake.Treatment;
import raftkv.client.session.Outcome;
import raftkv.proto.kv.v1.TxnRequest;

/** Transactions, puts with a lifetime, ranges, and reads of the past. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ParameterizedClass
@EnumSource(CallStyle.class)
class TxnTest {
  private final Fixture fixture;

  TxnTest(CallStyle style) {
    fixture = new Fixture(style);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void conditionsChooseTheBranch() {
    fixture.client().put("a", "1");
    Txn txn =
        Txn.when(Compare.value("a", "1"), Compare.absent("b"))
            .then(TxnOperation.put("a", "2").withPrevious(), TxnOperation.put("b", "x"))
            .otherwise(TxnOperation.get("a"), TxnOperation.get("c"));

    TxnResult first = fixture.client().txn(txn);
    TxnResult second = fixture.client().txn(txn);

    assertThat(first.succeeded()).isTrue();
    OperationResult.Stored stored = (OperationResult.Stored) first.results().get(0);
    assertThat(Objects.requireNonNull(stored.previous()).value()).isEqualTo(KvValue.of("1"));
    assertThat(stored.version()).isEqualTo(2);
    assertThat(second.succeeded()).isFalse();
    assertThat(Objects.requireNonNull(second.entry(0)).value()).isEqualTo(KvValue.of("2"));
    assertThat(Objects.requireNonNull(second.entry(0)).modIndex()).isEqualTo(first.index());
    assertThat(second.entry(1)).isNull();
  }

  @Test
  void lostAnswerIsFoundAgainAndNothingHappensTwice() {
    fixture.client().put("a", "1");
    fixture.cluster().lead(2, 2);
    fixture.cluster().node(1).next(Treatment.applyAndCrash());

    TxnResult result =
        fixture.client().txn(Txn.when(Compare.absent("b")).then(TxnOperation.put("b", "x")));

    assertThat(result.succeeded()).isTrue();
    assertThat(result.by().deduplicated()).isTrue();
    assertThat(fixture.cluster().store().applied()).hasSize(2).doesNotHaveDuplicates();
  }

  /** It needs no identity, and takes no sequence number from the writes. */
  @Test
  void transactionThatOnlyReadsHasNoIdentity() {
    fixture.client().put("a", "1");

    TxnResult result = fixture.client().txn(Txn.of(TxnOperation.list(KeyRange.all())));

    assertThat(((OperationResult.Found) result.results().get(0)).count()).isEqualTo(1);
    assertThat(result.index()).isZero();
    TxnRequest sent = (TxnRequest) fixture.cluster().node(1).received().get(1);
    assertThat(sent.getClientId()).isEmpty();
  }

  @Test
  void putWithALifetimeIsSentAsATransaction() {
    PutResult put = fixture.client().putWithTtl("k", "v", Duration.ofSeconds(30));

    assertThat(fixture.cluster().node(1).received().get(0)).isInstanceOf(TxnRequest.class);
    assertThat(fixture.cluster().store().leases()).containsExactly(put.leaseId());
    assertThat(Objects.requireNonNull(fixture.client().get("k").entry()).leaseId())
        .isEqualTo(put.leaseId());
    assertThat(put.version()).isEqualTo(1);
    fixture.cluster().store().endLease(put.leaseId());
    assertThat(fixture.client().get("k").found()).isFalse();
  }

  @Test
  void putUnderALeaseThatHasEndedIsRefusedForGood() {
    KvException failure =
        fixture.failureOf(() ->
            fixture
                .client()
                .put("k", KvValue.of("v"), new Lifetime.OfLease(7), WriteOptions.DEFAULT));

    assertThat(failure.reason()).isEqualTo(KvException.LEASE_NOT_FOUND);
    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure.isTransient()).isFalse();
  }

  /** The cluster needs minutes for it, so waiting for the timeout would not help. */
  @Test
  void clusterThatCannotDoItYetIsNotAskedAgain() {
    fixture.cluster().node(1).next(refuse(Code.UNAVAILABLE, "LEVEL_TOO_LOW", "NOT_APPLIED"));

    KvException failure =
        fixture.failureOf(() -> fixture.client().putWithTtl("k", "v", Duration.ofSeconds(1)));

    assertThat(failure.reason()).isEqualTo(KvException.LEVEL_TOO_LOW);
    assertThat(failure.isTransient()).isFalse();
    assertThat(fixture.cluster().node(1).received()).hasSize(1);
  }

  @Test
  void rangesAreListedCountedAndDeleted() {
    for (String key : List.of("a", "b", "c", "d")) {
      fixture.client().put(key, "v");
    }
    KeyRange middle = KeyRange.between("b", "d");
    PageRequest page =
        PageRequest.of(middle).in(PageRequest.Order.DESCENDING).with(PageRequest.Part.KEYS);

    ListPage first = fixture.client().list(page.withSize(1), ReadMode.LINEARIZABLE);
    ListPage second = fixture.client().list(page.withSize(1).after(first), ReadMode.LINEARIZABLE);

    assertThat(first.entries().get(0).key()).isEqualTo("c");
    assertThat(second.entries().get(0).key()).isEqualTo("b");
    assertThat(second.nextPageToken()).isEmpty();
    assertThat(fixture.client().count(middle, ReadMode.LINEARIZABLE).count()).isEqualTo(2);
    assertThat(fixture.client().deleteRange(middle).count()).isEqualTo(2);
    assertThat(fixture.client().deleteRange(KeyRange.prefix("")).count()).isEqualTo(2);
  }

  @Test
  void pastIsReadUntilItIsCompacted() {
    long first = fixture.client().put("k", "old").modIndex();
    fixture.client().put("k", "new");
    ReadMode past = ReadMode.LINEARIZABLE.at(first);

    assertThat(Objects.requireNonNull(fixture.client().get("k", past).entry()).value())
        .isEqualTo(KvValue.of("old"));
    assertThat(fixture.client().list(PageRequest.of(""), past).index()).isEqualTo(first);
    fixture.cluster().store().compact(first + 1);
    KvException gone = fixture.failureOf(() -> fixture.client().get("k", past));

    assertThat(gone.reason()).isEqualTo(KvException.COMPACTED);
    assertThat(gone.oldestIndex()).isEqualTo(first + 1);
  }

  @Test
  void conditionOnTheValueNeedsOne() {
    assertThatThrownBy(() ->
            Compare.number(KeyRange.key("k"), Compare.Property.VALUE, Compare.Relation.EQUAL, 1))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
