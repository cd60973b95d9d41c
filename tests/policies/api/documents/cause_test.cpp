#include "policies/api/documents/document.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::documents {
namespace {

/// What is said of a text that cannot be read.
std::string refusal(std::string_view text, const document_options& options = {}) {
  auto got = document::read(text, options);
  return got ? "no fault: " + api::json::serialize(got->value()) : got.error().text();
}

TEST(cause, names_what_can_be_seen_once_it_is_pointed_out) {
  EXPECT_EQ(refusal("```yaml\na: 1\n```\n"),
            "line 1, column 1: this is the fence of a Markdown code block; delete this "
            "line and the other fence of the block");
  EXPECT_EQ(refusal("a: 1\n```\n").substr(0, 63), "line 2, column 1: this is the fence of a Markdown code block; d");
  EXPECT_EQ(refusal("a:\n\tb: 1\n"),
            "line 2, column 1: this line is indented with a tab; YAML allows only spaces for indentation");
  EXPECT_EQ(refusal("a:\n \u00a0b: 1\n"),
            "line 2, column 2: there is a no-break space (U+00A0); replace it with a normal space, or remove it");
  EXPECT_EQ(refusal("a: 1\nb:\u00a02\nc: 3\n"),
            "line 2, column 3: there is a no-break space (U+00A0); replace it with a normal space, or remove it");
  EXPECT_EQ(refusal("a:\u00a01\nb: 2\n").substr(0, 54), "line 1, column 3: there is a no-break space (U+00A0); ");
  EXPECT_EQ(refusal("a: b\u200b\n").substr(0, 55), "line 1, column 5: there is a zero-width space (U+200B);");
  EXPECT_EQ(refusal("a: \u201cb\u201d: c\n"),
            "line 1, column 4: \u201c is a typographic quotation mark; type \" instead");
}

TEST(cause, leaves_what_belongs_to_a_text) {
  EXPECT_EQ(refusal("name:\u00a0n\ntext: the \u201cbest\u201d \u00a0 way\n").substr(0, 54),
            "line 1, column 6: there is a no-break space (U+00A0); ");
  EXPECT_EQ(refusal("text: the \u201cbest\u201d\u00a0 way: b\n").substr(0, 55),
            "line 1, column 22: a colon and a space are not expected");
  EXPECT_EQ(refusal("text: the \u201cbest\u201d\u00a0way\n"), "no fault: {\"text\":\"the \u201cbest\u201d\u00a0way\"}");
}

TEST(cause, says_what_would_be_right) {
  EXPECT_EQ(refusal("a: 1\nb:2\nc: 3\n"),
            "line 2, column 1: this line has no \"key: value\"; put a colon and a space after the key");
  EXPECT_EQ(refusal("a:1\nb: 2\n"), "line 1, column 2: there is no space after this colon; write \"key: value\"");
  EXPECT_EQ(refusal("a: b: c\n"), "line 1, column 5: a colon and a space are not expected here; put the value in "
                                  "quotes, or indent the line like its neighbors");
  EXPECT_EQ(refusal("a: @b\n"), "line 1, column 4: a value cannot begin with this character; put the value in quotes");
  EXPECT_EQ(refusal("a: 1\nb: 'c\nd: 2\n"), "line 2, column 4: the quotation mark is never closed; close it");
  EXPECT_EQ(refusal("a: *.log\n"),
            "line 1, column 4: & and * start an anchor or an alias; put a string that begins with them "
            "in quotes");
  EXPECT_EQ(refusal("a: *log\n"),
            "line 1, column 4: unknown anchor 'log' referenced; a string that begins with * must be in quotes");
  EXPECT_EQ(refusal("a: 1\nb: \x01\n"), "line 2, column 4: the control character U+0001 is not allowed; remove it, or "
                                        "write it as an escape in double quotes");
  EXPECT_EQ(refusal("a: 1\na: 2\n"), "line 2, column 1: key \"a\" already set in map; keep one of the two");
  EXPECT_EQ(
      refusal("a: 1\n---\nb: 2\n"),
      "line 3, column 1: a second document begins here; the file must contain only one document: remove the rest");
}

TEST(cause, says_the_limits) {
  document_options small;
  small.limits = {.bytes_max = 100, .depth_max = 5, .values_max = 20};
  EXPECT_EQ(refusal(std::string(101, 'a'), small), "the text is larger than 100 bytes");
  EXPECT_EQ(refusal("[[[[[[1]]]]]]", small), "line 1, column 6: there are more than 5 levels; make it smaller");
  EXPECT_EQ(refusal("a: &a [1,1,1,1]\nb: [*a,*a,*a,*a]\n", small),
            "line 2, column 11: there are more than 20 values when all aliases are followed; make it smaller");
}

} // namespace
} // namespace troupe::policies::documents
