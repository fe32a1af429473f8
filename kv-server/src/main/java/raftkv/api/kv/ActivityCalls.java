package raftkv.api.kv;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.Consumer;
import raftkv.api.ApiServer;
import raftkv.api.Call;
import raftkv.api.ClientSurvey;
import raftkv.api.InvalidRequest;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.proto.kv.v1.ClientLoad;
import raftkv.proto.kv.v1.ClientsRequest;
import raftkv.proto.kv.v1.ClientsResponse;
import raftkv.proto.kv.v1.FolderUsage;
import raftkv.proto.kv.v1.PrefixLoad;
import raftkv.proto.kv.v1.PrefixUsageRequest;
import raftkv.proto.kv.v1.PrefixUsageResponse;
import raftkv.proto.kv.v1.RequestLoad;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.TopRequest;
import raftkv.proto.kv.v1.TopResponse;
import raftkv.raft.Bytes;
import raftkv.service.Draft;
import raftkv.service.activity.Activity;
import raftkv.service.activity.Cost;
import raftkv.service.activity.HeavyHitters;
import raftkv.service.activity.Load;
import raftkv.service.activity.PrefixUsage;
import raftkv.service.auth.Permit;

/** The calls that say who the clients are, and what causes load and takes space. */
final class ActivityCalls {
  private static final int DEFAULT_TOP_DEPTH = 3;
  private static final int MAX_USAGE_DEPTH = 64;
  private static final int DEFAULT_FOLDERS = 100;
  private static final int MAX_FOLDERS = 1_000;

  private static final int MAX_SURVEYS = 4;

  /** A node that cannot confirm in this time that it is current lists its watches as behind. */
  private static final long CONFIRM_NANOS = 1_000_000_000L;

  private final Requests requests;
  private final DataRequests data;
  private final ApiServer.OpenCalls open;

  ActivityCalls(Requests requests, DataRequests data, ApiServer.OpenCalls open) {
    this.requests = requests;
    this.data = data;
    this.open = open;
  }

  void usage(
      PrefixUsageRequest request, long answerBy, StreamObserver<PrefixUsageResponse> observer) {
    Call<PrefixUsageResponse> call = data.call(request, observer);
    call.run(() -> {
      Bytes prefix = data.fields().prefix(request.getPrefix());
      int depth = number(request.getDepth(), "depth", 1, MAX_USAGE_DEPTH);
      int limit = number(request.getLimit(), "limit", DEFAULT_FOLDERS, MAX_FOLDERS);
      data.scan(
          new ReadRequest(new ReadRequest.Linearizable(), answerBy),
          Permit.ROOT,
          call,
          (view, header) -> Draft.of(response(PrefixUsage.of(view, prefix, depth, limit), header)));
    });
  }

  private static int number(int value, String field, int ifAbsent, int max) {
    InvalidRequest.unless(
        value >= 0 && value <= max, "NUMBER_OUT_OF_RANGE", field, field + " exceeds " + max);
    return value == 0 ? ifAbsent : value;
  }

  private static PrefixUsageResponse response(PrefixUsage usage, ResponseHeader header) {
    return PrefixUsageResponse.newBuilder()
        .setHeader(header)
        .addAllFolders(usage.folders().stream().map(ActivityCalls::folder).toList())
        .setTotal(folder(usage.total()))
        .setOmittedFolders(usage.omittedFolders())
        .build();
  }

  private static FolderUsage folder(PrefixUsage.Folder folder) {
    return FolderUsage.newBuilder()
        .setPrefix(ByteString.copyFrom(folder.prefix()))
        .setKeys(folder.keys())
        .setLiveBytes(folder.liveBytes())
        .setHistoryVersions(folder.historyVersions())
        .setHistoryBytes(folder.historyBytes())
        .build();
  }

  void top(TopRequest request, StreamObserver<TopResponse> observer) {
    Call<TopResponse> call = data.call(request, observer);
    call.run(() -> {
      int depth = number(request.getDepth(), "depth", DEFAULT_TOP_DEPTH, Activity.MAX_DEPTH);
      call.succeedAtOnce(
          response(data.service().activity().report(depth, request.getConnections())));
    });
  }

  void clients(ClientsRequest request, StreamObserver<ClientsResponse> observer) {
    Call<ClientsResponse> call = data.call(request, observer);
    if (open.surveys >= MAX_SURVEYS) {
      call.refuse(Refusal.overloaded("lists of clients"));
      return;
    }
    open.surveys++;
    Consumer<ClientsResponse.Builder> done =
        response -> {
          open.surveys--;
          call.run(() -> call.succeedAtOnce(response.setHeader(data.header()).build()));
        };
    ClientSurvey survey = new ClientSurvey(data.clients);
    switch (request.getQuestionCase()) {
      case CONNECTIONS, QUESTION_NOT_SET -> survey.clients(request.getConnections(), done);
      case LEASE_ID -> survey.lastRenewal(request.getLeaseId(), done);
      case WATCHING ->
          requests.read(
              new ReadRequest(new ReadRequest.Linearizable(), requests.nowNanos() + CONFIRM_NANOS),
              read -> survey.watching(request.getWatching().toByteArray(), read.isDone(), done));
    }
  }

  private TopResponse response(Activity.Report report) {
    TopResponse.Builder response =
        TopResponse.newBuilder()
            .setHeader(data.header())
            .setWindowNanos(report.windowNanos())
            .setTotal(load(report.total()))
            .setMaxErrorNanos(report.maxError() * Cost.NANOS_PER_UNIT);
    for (HeavyHitters.Row<Activity.Caller> row : report.clients()) {
      response.addClients(
          ClientLoad.newBuilder()
              .setUser(row.name.user())
              .setAddress(row.name.address())
              .setLoad(load(row.load)));
    }
    for (HeavyHitters.Row<Activity.Target> row : report.prefixes()) {
      response.addPrefixes(
          PrefixLoad.newBuilder()
              .setOperation(row.name.operation().name().toLowerCase(Locale.ROOT))
              .setPrefix(ByteString.copyFrom(row.name.folder(), StandardCharsets.ISO_8859_1))
              .setLoad(load(row.load))
              .setMainKey(ByteString.copyFrom(row.mainKey(), StandardCharsets.ISO_8859_1))
              .setMainClient(row.mainClient()));
    }
    return response.build();
  }

  private static RequestLoad.Builder load(Load load) {
    return RequestLoad.newBuilder()
        .setRequests(load.requests())
        .setWorkNanos(load.cost() * Cost.NANOS_PER_UNIT)
        .setKeys(load.keys())
        .setRequestBytes(load.requestBytes())
        .setResponseBytes(load.responseBytes());
  }
}
