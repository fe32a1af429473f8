/**
 * Markup, style sheet and number formats that the status page and the key browser share (ADR 72).
 * Knows nothing about nodes or HTTP.
 */
@NullMarked
package raftkv.html;

import org.jspecify.annotations.NullMarked;
