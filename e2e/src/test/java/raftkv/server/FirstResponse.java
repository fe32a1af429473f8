package raftkv.server;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** How a call with an empty request begins: OK with its first message, else the code of its end. */
final class FirstResponse extends ClientCall.Listener<byte[]> {

  private final String method;
  private final CountDownLatch known = new CountDownLatch(1);
  private volatile Status.Code code = Status.Code.OK;

  private FirstResponse(String method) {
    this.method = method;
  }

  /** The messages stay bytes: an empty one is valid for each method. */
  private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      return new byte[0];
    }
  }

  static FirstResponse of(Channel channel, MethodDescriptor<?, ?> method, Duration timeout) {
    FirstResponse response = new FirstResponse(method.getFullMethodName());
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            method.toBuilder(new Bytes(), new Bytes()).build(),
            CallOptions.DEFAULT.withDeadlineAfter(timeout));
    call.start(response, new Metadata());
    call.sendMessage(new byte[0]);
    call.halfClose();
    call.request(1);
    return response;
  }

  @Override
  public void onMessage(byte[] message) {
    known.countDown();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    if (known.getCount() > 0) {
      code = status.getCode();
    }
    known.countDown();
  }

  /** Waits until it is known. A call that says nothing until its deadline was not refused. */
  Status.Code code() throws InterruptedException {
    known.await();
    return code;
  }

  @Override
  public String toString() {
    return method;
  }
}
