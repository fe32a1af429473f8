package raftkv.net;

import java.nio.ByteBuffer;
import java.security.AlgorithmParameters;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.CipherSpi;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.NoSuchPaddingException;
import javax.crypto.ShortBufferException;
import org.jspecify.annotations.Nullable;

/**
 * Corretto's AES-GCM, with one native call for each TLS record.
 *
 * <p>Given Netty's direct buffers, that cipher would work in pieces of 4 KiB, and collect them in
 * an array that it never shrinks. Each connection that has once received a full record would keep
 * more heap than it is charged for. So records are copied to an array that the thread's connections
 * share. All other methods only forward.
 */
final class RecordCipher extends CipherSpi {
  static final String ALGORITHM = "AES/GCM/NoPadding";

  /** Holds the largest record of TLS 1.2 and 1.3. */
  static final int RECORD_BYTES = 18 << 10;

  private static final ThreadLocal<byte[]> SHARED =
      ThreadLocal.withInitial(() -> new byte[RECORD_BYTES]);

  private final Cipher cipher;

  RecordCipher(Provider corretto) throws NoSuchAlgorithmException {
    try {
      cipher = Cipher.getInstance(ALGORITHM, corretto);
    } catch (NoSuchPaddingException impossible) {
      throw new NoSuchAlgorithmException(impossible);
    }
  }

  @Override
  protected int engineDoFinal(ByteBuffer input, ByteBuffer output)
      throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
    int length = input.remaining();
    int resultLength = cipher.getOutputSize(length);
    if (output.remaining() < resultLength) {
      throw new ShortBufferException("the output needs " + resultLength + " bytes");
    }
    int needed = Math.max(length, resultLength);
    byte[] bytes = needed <= RECORD_BYTES ? SHARED.get() : new byte[needed];
    input.get(bytes, 0, length);
    int written = cipher.doFinal(bytes, 0, length, bytes, 0);
    output.put(bytes, 0, written);
    return written;
  }

  @Override
  protected int engineDoFinal(byte[] input, int offset, int length, byte[] output, int at)
      throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
    return cipher.doFinal(input, offset, length, output, at);
  }

  @Override
  protected byte[] engineDoFinal(byte @Nullable [] input, int offset, int length)
      throws IllegalBlockSizeException, BadPaddingException {
    return input == null ? cipher.doFinal() : cipher.doFinal(input, offset, length);
  }

  @Override
  protected void engineInit(int mode, Key key, AlgorithmParameterSpec nonce, SecureRandom random)
      throws InvalidKeyException, InvalidAlgorithmParameterException {
    cipher.init(mode, key, nonce, random);
  }

  @Override
  protected void engineInit(int mode, Key key, AlgorithmParameters nonce, SecureRandom random)
      throws InvalidKeyException, InvalidAlgorithmParameterException {
    cipher.init(mode, key, nonce, random);
  }

  @Override
  protected void engineInit(int mode, Key key, SecureRandom random) throws InvalidKeyException {
    cipher.init(mode, key, random);
  }

  @Override
  protected void engineUpdateAAD(byte[] data, int offset, int length) {
    cipher.updateAAD(data, offset, length);
  }

  @Override
  protected void engineUpdateAAD(ByteBuffer data) {
    cipher.updateAAD(data);
  }

  @Override
  protected byte[] engineUpdate(byte[] input, int offset, int length) {
    return cipher.update(input, offset, length);
  }

  @Override
  protected int engineUpdate(byte[] input, int offset, int length, byte[] output, int at)
      throws ShortBufferException {
    return cipher.update(input, offset, length, output, at);
  }

  @Override
  protected int engineGetOutputSize(int length) {
    return cipher.getOutputSize(length);
  }

  @Override
  protected int engineGetBlockSize() {
    return cipher.getBlockSize();
  }

  @Override
  protected byte[] engineGetIV() {
    return cipher.getIV();
  }

  @Override
  protected AlgorithmParameters engineGetParameters() {
    return cipher.getParameters();
  }

  /** Not called, because the algorithm's name includes the mode and the padding. */
  @Override
  protected void engineSetMode(String mode) {}

  @Override
  protected void engineSetPadding(String padding) {}
}
