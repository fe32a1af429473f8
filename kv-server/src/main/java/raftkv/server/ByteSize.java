package raftkv.server;

import picocli.CommandLine;
import raftkv.units.ByteSizes;

/** Converts the value of an option that is a size. */
final class ByteSize implements CommandLine.ITypeConverter<Long> {
  @Override
  public Long convert(String text) {
    return ByteSizes.parse(text, CommandLine.TypeConversionException::new);
  }
}
