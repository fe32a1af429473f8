package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PageTest {
  @Test
  void findsHeadingsBlocksAndInlineCode() {
    Page page =
        Page.parse(
            "guide",
            """
            # A node's `--id` (1.2)

            Run `one
            two`:

            ```sh
            # not a heading, `not inline`
            ```

            1. In a list:

               ~~~
               first
                 second
               ~~~

            ## Again

            ## Again

            ```java
            call();
            ```
            """);

    assertThat(page.anchors()).containsOnly("a-nodes---id-12", "again", "again-1");
    assertThat(page.spans()).containsExactly("one two");
    assertThat(page.blocks())
        .containsExactly(
            new Block("guide#a-nodes---id-12", "# not a heading, `not inline`"),
            new Block("guide#a-nodes---id-12/2", "first\n  second"),
            new Block("guide#again-1", "call();"));
  }
}
