package samples;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import raftkv.spring.LiveConfig;

/** Surrounds the manual's samples, which the script copies into this package. */
@SpringBootApplication
public class Application {
  public static void main(String[] args) {
    SpringApplication.run(Application.class, args);
  }

  @RestController
  record Sizes(LiveConfig config) {
    @GetMapping("/size")
    String size() {
      return "" + config.bind(PoolProperties.class).get().maxSize();
    }
  }
}
