/** The text that {@code kv-cli export} and {@code kv-server extract} write. Knows neither. */
@NullMarked
package raftkv.export;

import org.jspecify.annotations.NullMarked;
