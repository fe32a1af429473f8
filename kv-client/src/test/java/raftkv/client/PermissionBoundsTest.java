package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** Key ranges in etcd's notation. */
class PermissionBoundsTest {
  @Test
  void rangesHaveEtcdsBounds() {
    assertThat(bounds(KeyRange.key("a"))).isEqualTo("61..");
    assertThat(bounds(KeyRange.prefix("a/"))).isEqualTo("612f..6130");
    assertThat(bounds(KeyRange.prefix("¿"))).isEqualTo("c2bf..c2c0");
    assertThat(bounds(KeyRange.all())).isEqualTo("00..00");
    assertThat(bounds(KeyRange.between("a", "c"))).isEqualTo("61..63");
    assertThat(bounds(KeyRange.between("a", ""))).isEqualTo("61..00");
    assertThat(bounds(KeyRange.between("", "c"))).isEqualTo("00..63");
  }

  @Test
  void importedPrefixMayEndInTheHighestByte() {
    assertThat(imported("61ff", "62").isPrefix()).isTrue();
    assertThat(imported("ffff", "00").isPrefix()).isTrue();
    assertThat(imported("61", "63").isPrefix()).isFalse();
  }

  private static String bounds(KeyRange keys) {
    Permission permission = Permission.of(Permission.Access.READ, keys);
    HexFormat hex = HexFormat.of();
    return hex.formatHex(permission.key().toByteArray())
        + ".."
        + hex.formatHex(permission.rangeEnd().toByteArray());
  }

  private static Permission imported(String key, String end) {
    return new Permission(Permission.Access.READ, ByteString.fromHex(key), ByteString.fromHex(end));
  }
}
