/**
 * Spring Boot support: a {@link raftkv.client.KvClient} bean from the {@code raftkv.*} properties,
 * a health indicator, and live configuration with {@code spring.config.import=raftkv:PREFIX}.
 */
@NullMarked
package raftkv.spring;

import org.jspecify.annotations.NullMarked;
