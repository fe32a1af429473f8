package raftkv.api.kv;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import raftkv.api.InvalidRequest;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.state.model.RangeResult;

/**
 * Says where the next page of a list begins. The text is base64 of
 *
 * <pre>
 *   1 format   8 index, in format 2 only   the last key of the page before
 * </pre>
 *
 * @param atIndex the index of which all pages are; 0 if each page is read afresh
 * @param lastKey the last key of the page before
 */
record PageToken(long atIndex, Bytes lastKey) {
  private static final byte FRESH = 1;
  private static final byte AT_INDEX = 2;

  String text() {
    boolean fresh = atIndex == 0;
    ByteBuffer token = ByteBuffer.allocate(1 + Long.BYTES + lastKey.length());
    token.put(fresh ? FRESH : AT_INDEX);
    if (!fresh) {
      token.putLong(atIndex);
    }
    token.put(lastKey.array(), lastKey.offset(), lastKey.length());
    byte[] bytes = Arrays.copyOf(token.array(), token.position());
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /**
   * Reads the token of a request, which has to belong to its keys and its index.
   *
   * @return null if the request asks for the first page
   */
  static @Nullable PageToken read(String text, KeyRange keys, long atIndex) {
    if (text.isEmpty()) {
      return null;
    }
    PageToken token = read(text);
    InvalidRequest.unless(
        token != null
            && keys.contains(token.lastKey.toByteArray())
            && (atIndex == 0 || atIndex == token.atIndex),
        "PAGE_TOKEN_INVALID",
        "page_token",
        "page_token is invalid, or belongs to a different query");
    return token;
  }

  private static @Nullable PageToken read(String text) {
    byte[] token;
    try {
      token = Base64.getUrlDecoder().decode(text);
    } catch (IllegalArgumentException notBase64) {
      return null;
    }
    int format = token.length == 0 ? 0 : token[0];
    int head = format == AT_INDEX ? 1 + Long.BYTES : 1;
    if ((format != FRESH && format != AT_INDEX) || token.length <= head) {
      return null;
    }
    long index = format == AT_INDEX ? ByteBuffer.wrap(token).getLong(1) : 0;
    return index < 0 ? null : new PageToken(index, Bytes.wrap(token, head, token.length - head));
  }

  /** Returns the token of the page after this one, or an empty text if it is the last. */
  static String after(RangeResult page, long atIndex) {
    return page.hasMore() ? new PageToken(atIndex, page.lastKey()).text() : "";
  }
}
