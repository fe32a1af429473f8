/** Support for Spring tests. It needs {@code kv-testing} and {@code spring-boot-test}. */
@NullMarked
package raftkv.spring.test;

import org.jspecify.annotations.NullMarked;
