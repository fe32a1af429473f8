package raftkv.peers;

import raftkv.ports.PeerMessage;
import raftkv.proto.raft.v1.ValueRequest;
import raftkv.proto.raft.v1.ValueResponse;
import raftkv.values.ValueVersion;

/** Encodes and decodes the messages that repair values. */
final class ValueCodec {
  private ValueCodec() {}

  static ValueRequest encode(PeerMessage.ValueRequest request) {
    ValueRequest.Builder encoded = ValueRequest.newBuilder().setId(request.id());
    for (ValueVersion version : request.versions()) {
      encoded.addVersions(
          ValueRequest.Version.newBuilder()
              .setKey(WireBytes.wrap(version.key()))
              .setRevision(version.revision()));
    }
    return encoded.build();
  }

  static ValueResponse encode(PeerMessage.ValueResponse response) {
    return ValueResponse.newBuilder()
        .setId(response.id())
        .addAllValues(response.values().stream().map(WireBytes::wrap).toList())
        .build();
  }

  static PeerMessage.ValueRequest decode(ValueRequest request) {
    checkCount(request.getVersionsCount());
    return new PeerMessage.ValueRequest(
        request.getId(),
        request.getVersionsList().stream()
            .map(each -> new ValueVersion(WireBytes.unwrap(each.getKey()), each.getRevision()))
            .toList());
  }

  static PeerMessage.ValueResponse decode(ValueResponse response) {
    checkCount(response.getValuesCount());
    return new PeerMessage.ValueResponse(
        response.getId(), response.getValuesList().stream().map(WireBytes::unwrap).toList());
  }

  private static void checkCount(int values) {
    BadPeerMessage.unless(values <= PeerMessage.ValueRequest.MAX_VERSIONS, "too many values");
  }
}
