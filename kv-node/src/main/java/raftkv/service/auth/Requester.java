package raftkv.service.auth;

/** The caller's side of a request or stream. */
public interface Requester {
  /** Who has made the request. By default nobody, who has no rights while authentication is on. */
  default Credentials credentials() {
    return Credentials.NONE;
  }
}
