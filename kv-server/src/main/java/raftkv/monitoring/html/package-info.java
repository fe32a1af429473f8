/** The charts of the status page (ADR 72). Knows nothing about nodes or HTTP. */
@NullMarked
package raftkv.monitoring.html;

import org.jspecify.annotations.NullMarked;
