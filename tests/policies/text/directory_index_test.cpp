#include "policies/text/directory_index.hpp"
#include <gtest/gtest.h>

namespace troupe::text {
namespace {

TEST(DirectoryIndex, EscapesNamesInLinksAndText) {
  EXPECT_EQ(directory_index({"pods/", "a:\"<b&"}), R"(<!doctype html>
<pre>
<a href="pods/">pods/</a>
<a href="a%3A%22%3Cb%26">a:"&lt;b&amp;</a>
</pre>
)");
}

} // namespace
} // namespace troupe::text
