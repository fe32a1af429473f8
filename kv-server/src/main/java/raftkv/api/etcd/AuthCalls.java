package raftkv.api.etcd;

import io.grpc.stub.StreamObserver;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthStatusRequest;
import raftkv.proto.etcd.AuthStatusResponse;
import raftkv.proto.etcd.AuthenticateRequest;
import raftkv.proto.etcd.AuthenticateResponse;

/**
 * etcd's service Auth. There are no users here. A client that is configured with one asks for a
 * token first, and goes on without it if the answer is etcd's own for that.
 */
final class AuthCalls extends AuthGrpc.AuthImplBase {
  /** That of an etcd that never had users. */
  private static final long FIRST_REVISION = 1;

  private final EtcdNode node;

  AuthCalls(EtcdNode node) {
    this.node = node;
  }

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> observer) {
    node.status(
        observer,
        status ->
            AuthStatusResponse.newBuilder()
                .setHeader(node.header())
                .setAuthRevision(FIRST_REVISION)
                .build());
  }

  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
    node.caller(observer).fail(EtcdErrors.AUTH_NOT_ENABLED.status());
  }
}
