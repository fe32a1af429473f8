package raftkv.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import raftkv.proto.etcd.AuthUserGetRequest;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.DeleteRangeResponse;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrantResponse;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseRevokeRequest;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.PutResponse;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.proto.etcd.TxnResponse;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.proto.etcd.election.LeaderRequest;

/**
 * Runs one program on one server and writes down the answers. Lines that begin with {@code !} say
 * which rule the server has broken. Owned by one thread.
 */
final class ProgramRun {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final Server server;
  private final Program program;
  private final Dictionary names;
  private final Elections elections;
  private final Callers callers;
  private final List<WatchStream> streams = new ArrayList<>();
  private final List<List<String>> answers = new ArrayList<>();
  private final Set<Long> leases = new LinkedHashSet<>();
  private ResponseHeader last = ResponseHeader.getDefaultInstance();

  private ProgramRun(Server server, Program program) {
    this.server = server;
    this.program = program;
    this.names = new Dictionary(program.isAlone());
    this.elections = new Elections(server, names);
    this.callers = new Callers(server);
  }

  /** Runs the program. Removes its keys, leases and users afterwards. */
  static Transcript of(Server server, Program program) {
    return new ProgramRun(server, program).run();
  }

  private Transcript run() {
    begin();
    for (Step step : program.steps()) {
      List<String> lines = new ArrayList<>();
      answers.add(lines);
      try {
        if (step.method().equals(Step.RESUME)) {
          resume(step, lines);
        } else if (step.request() instanceof WatchRequest request) {
          watch(step, request, lines);
        } else if (step.isAuth()) {
          manage(step, lines);
        } else if (step.isElectionOrLock()) {
          elect(step, lines);
        } else {
          call(step, lines);
        }
      } catch (StatusRuntimeException e) {
        lines.add(e.getStatus().getCode() + ": " + e.getStatus().getDescription());
      }
      elections.awaitObservers();
    }
    end();
    return new Transcript(program, answers);
  }

  /** Makes r0 a revision at which none of the program's keys exists. */
  private void begin() {
    if (program.isAlone()) {
      // So that r0 is above whatever another program has compacted.
      server.call(KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(ZERO).build());
    }
    names.sawWrite(0, deleteKeys().getHeader().getRevision());
  }

  private DeleteRangeResponse deleteKeys() {
    ByteString prefix = names.prefix();
    DeleteRangeRequest.Builder all = DeleteRangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO);
    if (!prefix.isEmpty()) {
      // The prefix ends with '/', which '0' follows.
      ByteString end = prefix.substring(0, prefix.size() - 1).concat(ByteString.copyFromUtf8("0"));
      all.setKey(prefix).setRangeEnd(end);
    }
    return server.call(KVGrpc.getDeleteRangeMethod(), all.build());
  }

  private void call(Step step, List<String> lines) {
    Message request = names.toServer(step.request());
    Message answer = callers.current().call(step.descriptor(), request);
    FieldDescriptor header = answer.getDescriptorForType().findFieldByName("header");
    check((ResponseHeader) answer.getField(header), lines);
    if (hasWritten(answer)) {
      names.sawWrite(step.number(), last.getRevision());
    } else {
      names.sawRevision(step.number(), last.getRevision());
    }
    noteLease(step, request, answer);
    lines.addAll(
        Messages.toLines(AnswerNormalizer.normalize(step.request(), names.toNames(answer))));
  }

  /** Headers and the revision of the users are left out: servers count differently. */
  private void manage(Step step, List<String> lines) {
    if (step.method().equals(Step.AS)) {
      callers.become(((AuthUserGetRequest) step.request()).getName());
      return;
    }
    Set<String> counted = Set.of("header", "authRevision");
    lines.addAll(
        Messages.toLines(
            Messages.rewrite(
                callers.call(step),
                (field, value) -> counted.contains(field.getName()) ? null : value)));
    if (step.method().equals("RoleGet")) {
      // etcd sorts permissions by their first key only.
      lines.sort(null);
    }
  }

  /** These calls take several steps on the server, so their headers do not identify a write. */
  private void elect(Step step, List<String> lines) {
    Message request = names.toServer(step.request());
    if (step.method().equals("Observe")) {
      elections.observe((LeaderRequest) request, lines);
    } else if (elections.wouldWait(request)) {
      lines.add("not sent: another lease is first in line");
    } else {
      long before = currentRevision();
      Message response = server.call(step.descriptor(), request);
      long after = currentRevision();
      if (after > before) {
        names.sawWrite(step.number(), after);
      }
      FieldDescriptor header = response.getDescriptorForType().findFieldByName("header");
      check((ResponseHeader) response.getField(header), lines);
      lines.addAll(
          Messages.toLines(names.toNames(response.toBuilder().clearField(header).build())));
    }
  }

  private long currentRevision() {
    RangeRequest any = RangeRequest.newBuilder().setKey(ZERO).build();
    return server.call(KVGrpc.getRangeMethod(), any).getHeader().getRevision();
  }

  private static boolean hasWritten(Object answer) {
    return answer instanceof PutResponse
        || (answer instanceof DeleteRangeResponse delete && delete.getDeleted() > 0)
        || (answer instanceof TxnResponse txn
            && txn.getResponsesList().stream()
                .flatMap(response -> response.getAllFields().values().stream())
                .anyMatch(ProgramRun::hasWritten));
  }

  private void check(ResponseHeader header, List<String> lines) {
    boolean isOther =
        header.getClusterId() != last.getClusterId() || header.getMemberId() != last.getMemberId();
    if (header.getClusterId() == 0 || header.getMemberId() == 0 || header.getRaftTerm() == 0) {
      lines.add("! the header lacks an id or the term");
    } else if (isOther && last.getClusterId() != 0) {
      lines.add("! another member or cluster");
    }
    if (header.getRevision() < last.getRevision()) {
      lines.add("! the revision in the header went back");
    }
    last = header;
  }

  private void noteLease(Step step, Message request, Message answer) {
    if (answer instanceof LeaseGrantResponse granted) {
      leases.add(granted.getID());
      if (((LeaseGrantRequest) request).getID() == 0) {
        names.sawNumber(Name.GRANTED_LEASE, step.number(), granted.getID());
      }
    } else if (request instanceof LeaseRevokeRequest revoked) {
      leases.remove(revoked.getID());
    }
  }

  private void watch(Step step, WatchRequest request, List<String> lines) {
    boolean sharesStream = server.protocol() == Server.Protocol.GRPC && !program.hasUsers();
    if (!sharesStream && !request.hasCreateRequest()) {
      lines.add("not sent: each watch has a stream of its own");
      return;
    }
    if (streams.isEmpty() || !sharesStream) {
      streams.add(new WatchStream(callers.current(), names, lines));
    }
    streams.getLast().send(step, (WatchRequest) names.toServer(request), lines);
  }

  private void resume(Step step, List<String> lines) {
    WatchCreateRequest watch = ((WatchRequest) names.toServer(step.request())).getCreateRequest();
    PutRequest put = PutRequest.newBuilder().setKey(watch.getKey()).build();
    long revision = server.call(KVGrpc.getPutMethod(), put).getHeader().getRevision();
    names.sawWrite(step.number(), revision);
    List<Event> events = WatchClient.resumingFromHeaders(server, watch, revision);
    lines.addAll(
        Messages.toLines(names.toNames(WatchResponse.newBuilder().addAllEvents(events).build())));
  }

  private void end() {
    streams.forEach(WatchStream::awaitCreated);
    elections.close();
    if (program.hasUsers()) {
      callers.reset();
    }
    long marker = WatchStream.writeMarkers(server, streams);
    deleteKeys();
    streams.forEach(stream -> stream.finish(marker));
    leases.forEach(this::revoke);
  }

  private void revoke(long lease) {
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(lease).build();
    try {
      server.call(LeaseGrpc.getLeaseRevokeMethod(), request);
    } catch (StatusRuntimeException e) {
      // A short one may have expired.
      if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
        throw e;
      }
    }
  }
}
