package raftkv.api.kv;

import com.google.protobuf.UnsafeByteOperations;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.function.Supplier;
import raftkv.api.BackupStream;
import raftkv.api.Sha256;
import raftkv.ports.SnapshotFile;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.raft.Bytes;

/** The messages of {@code ClusterService/Backup}: what it is, the file, and its checksum. */
final class BackupMessages implements BackupStream.Messages<BackupResponse> {
  private final Supplier<ResponseHeader> header;
  private final MessageDigest digest = Sha256.digest();

  BackupMessages(Supplier<ResponseHeader> header) {
    this.header = header;
  }

  @Override
  public BackupResponse begin(SnapshotFile file) {
    return BackupResponse.newBuilder()
        .setHeader(header.get())
        .setIndex(file.meta().lastIncluded().index())
        .setTerm(file.meta().lastIncluded().term())
        .setSizeBytes(file.sizeBytes())
        .setStateHash(file.hash().toString())
        .build();
  }

  @Override
  public BackupResponse piece(Bytes bytes) {
    digest.update(bytes.array(), bytes.offset(), bytes.length());
    // The array belongs to this piece alone, so it is not copied.
    return BackupResponse.newBuilder()
        .setData(UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length()))
        .build();
  }

  @Override
  public BackupResponse end() {
    return BackupResponse.newBuilder().setSha256(HexFormat.of().formatHex(digest.digest())).build();
  }
}
