package raftkv.api.kv;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import raftkv.api.Call;
import raftkv.api.InvalidRequest;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.proto.kv.v1.ClientLoad;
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

/** The calls that say which clients and prefixes cause load and take space. */
final class ActivityCalls {
  private static final int DEFAULT_TOP_DEPTH = 3;
  private static final int MAX_USAGE_DEPTH = 64;
  private static final int DEFAULT_FOLDERS = 100;
  private static final int MAX_FOLDERS = 1_000;

  private final DataRequests data;

  ActivityCalls(DataRequests data) {
    this.data = data;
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
      TopResponse response =
          response(data.service().activity().report(depth, request.getConnections()));
      if (call.allowance().tryOverdraw(call.sizeOf(response))) {
        call.succeed(response);
      } else {
        call.refuse(Refusal.overloaded("memory for responses"));
      }
    });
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
