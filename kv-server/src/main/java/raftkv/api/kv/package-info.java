/**
 * The API {@code kv.v1}: one file per method, served as unary calls and through pipelines.
 *
 * <pre>
 *   KvCalls or PipelineStream --&gt; a DataMethod --parse, check--&gt; DataRequests --&gt; KvService
 * </pre>
 */
@NullMarked
package raftkv.api.kv;

import org.jspecify.annotations.NullMarked;
