package raftkv.example;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings under {@code config/example/} in the store.
 *
 * @param duration how long the job takes
 */
@ConfigurationProperties("greeting")
record Greeting(@DefaultValue("Hello") String text, @DefaultValue("0s") Duration duration) {}
