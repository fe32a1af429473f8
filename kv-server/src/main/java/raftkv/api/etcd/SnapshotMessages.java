package raftkv.api.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.security.MessageDigest;
import java.util.function.Supplier;
import raftkv.api.BackupStream;
import raftkv.api.Sha256;
import raftkv.ports.SnapshotFile;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.proto.etcd.SnapshotResponse;
import raftkv.raft.Bytes;

/**
 * The messages of etcd's {@code Snapshot}. Its clients take a file for complete if it has 32 bytes
 * above a multiple of 512: the SHA-256 of everything before. So zeros follow the backup.
 */
final class SnapshotMessages implements BackupStream.Messages<SnapshotResponse> {
  private static final int BLOCK_BYTES = 512;
  private static final int DIGEST_BYTES = 32;

  private final Supplier<ResponseHeader> header;
  private final EtcdVersion version;
  private final MessageDigest digest = Sha256.digest();
  private ResponseHeader answeredBy = ResponseHeader.getDefaultInstance();
  private int padding;
  private long remaining;

  SnapshotMessages(Supplier<ResponseHeader> header, EtcdVersion version) {
    this.header = header;
    this.version = version;
  }

  @Override
  public SnapshotResponse begin(SnapshotFile file) {
    answeredBy = header.get();
    padding = (int) (-file.sizeBytes() & (BLOCK_BYTES - 1));
    remaining = file.sizeBytes() + padding + DIGEST_BYTES;
    return message(ByteString.EMPTY);
  }

  @Override
  public SnapshotResponse piece(Bytes bytes) {
    digest.update(bytes.array(), bytes.offset(), bytes.length());
    // The array belongs to this piece alone, so it is not copied.
    return message(UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length()));
  }

  @Override
  public SnapshotResponse end() {
    byte[] zeros = new byte[padding];
    digest.update(zeros);
    return message(ByteString.copyFrom(zeros).concat(ByteString.copyFrom(digest.digest())));
  }

  private SnapshotResponse message(ByteString blob) {
    remaining -= blob.size();
    return SnapshotResponse.newBuilder()
        .setHeader(answeredBy)
        .setRemainingBytes(remaining)
        .setBlob(blob)
        .setVersion(version.cluster())
        .build();
  }
}
