package raftkv.example;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/** The settings under {@code config/example/} in the store. */
@ConfigurationProperties("greeting")
record Greeting(@DefaultValue("Hello") String text) {}
