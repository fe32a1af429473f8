package raftkv.api.kv;

import java.util.List;

/** All methods of the data service. */
final class DataMethods {
  static final List<DataMethod<?, ?>> ALL =
      List.of(
          new PutMethod(),
          new GetMethod(),
          new DeleteMethod(),
          new CompareAndSetMethod(),
          new ListMethod(),
          new CountMethod(),
          new DeleteRangeMethod(),
          new TxnMethod(),
          new LeaseGrantMethod(),
          new LeaseRevokeMethod(),
          new LeaseKeepAliveMethod(),
          new LeaseInfoMethod(),
          new RequestOutcomeMethod());

  private DataMethods() {}
}
