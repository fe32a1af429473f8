package samples;

import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.content;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.test.web.servlet.MockMvc;
import raftkv.spring.test.AutoConfigureKvCluster;

@WebMvcTest
@AutoConfigureKvCluster(keys = "config/app/pool/max-size=5")
class SliceTest {
  @Test
  void aSliceImportsFromTheTestsCluster(@Autowired MockMvc mvc) throws Exception {
    mvc.perform(get("/size")).andExpect(content().string("5"));
  }
}
