package raftkv.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.test.context.ContextCustomizerFactories;
import raftkv.spring.RaftKvAutoConfiguration;
import raftkv.spring.lock.KvLockAutoConfiguration;

/**
 * Gives a Spring Boot test a cluster in its JVM, which lives as long as the cached context. The
 * imports and the starter's beans use it, whatever endpoints, credentials and TLS files are
 * configured. The {@link raftkv.testing.KvCluster} is a bean too. Slices such as
 * {@code @WebMvcTest} also get the starter's beans.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ContextCustomizerFactories(TestCluster.Factory.class)
@ImportAutoConfiguration({RaftKvAutoConfiguration.class, KvLockAutoConfiguration.class})
public @interface AutoConfigureKvCluster {
  /** The number of nodes, from 1 to 7. */
  int nodes() default 1;

  /** Keys that exist before the application starts, each as {@code key=value}. */
  String[] keys() default {};
}
