/**
 * The building blocks of the status page: markup, style sheet, charts and number formats (ADR 72).
 * Knows nothing about nodes or HTTP.
 */
@NullMarked
package raftkv.monitoring.html;

import org.jspecify.annotations.NullMarked;
