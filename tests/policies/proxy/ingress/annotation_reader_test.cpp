#include "annotated.hpp"

namespace troupe::policies::ingress {
namespace {

TEST(annotation_reader, an_invalid_value_is_reported_and_ignored) {
  for (const auto& [name, value] : annotation_list{{"proxy-body-size", "8mb"},
                                                   {"limit-rps", "-1"},
                                                   {"use-regex", "yes"},
                                                   {"upstream-vhost", "a\nb"},
                                                   {"permanent-redirect", "/$unknown"}}) {
    const auto read = settings_for({{name, value}});
    ASSERT_EQ(read.problems.size(), 1u) << name;
    EXPECT_EQ(read.problems[0].first, "InvalidAnnotation");
    EXPECT_EQ(read.options, settings_for({}).options) << name;
    EXPECT_FALSE(read.disabled);
  }
  EXPECT_EQ(settings_for({{"proxy-body-size", "8M"}}).options.body_bytes_max, 8 << 20);
}

} // namespace
} // namespace troupe::policies::ingress
