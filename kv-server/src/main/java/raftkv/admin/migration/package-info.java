/**
 * The check before a move from etcd, for {@code restore --dry-run} (ADR 100).
 *
 * <pre>
 *   flags, file  --EtcdConfigReader--&gt;  EtcdConfig  --+
 *                                                      +--  Network, Security, Tuning  --&gt;  Plan
 *   snapshot     --admin.etcd--------&gt;  EtcdSurvey  --+
 * </pre>
 *
 * <p>Each of the three translators takes the settings that it understands out of the configuration.
 * The plan lists those that remain, so that none is dropped silently, and blocks on unknown ones.
 *
 * <p>This package only reads files. It does not know the server's option parser.
 */
@NullMarked
package raftkv.admin.migration;

import org.jspecify.annotations.NullMarked;
