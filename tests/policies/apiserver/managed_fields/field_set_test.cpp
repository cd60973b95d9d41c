#include "documents.hpp"
#include "policies/apiserver/managed_fields/field_set.hpp"

namespace troupe::policies::managed_fields {
namespace {

TEST(field_set, tells_parts_from_the_whole) {
  auto all = set_of(R"({"f:a":{".":{},"f:b":{}},"f:c":{}})"), some = set_of(R"({"f:a":{}})");
  EXPECT_EQ(to_text(without(all, some)), R"({"f:a":{"f:b":{}},"f:c":{}})");
  EXPECT_EQ(to_text(without_parts(all, some)), R"({"f:c":{}})");
  EXPECT_EQ(to_text(common(all, some)), R"({"f:a":{}})");
  EXPECT_EQ(shown_paths(all), (std::vector<std::string>{".a", ".c", ".a.b"}));
  EXPECT_TRUE(contains(all, std::vector<std::string_view>{"f:a", "f:b"}));
  EXPECT_FALSE(contains(some, std::vector<std::string_view>{"f:a", "f:b"}));
}

TEST(field_set, keeps_the_laws_of_sets) {
  std::mt19937 random(7);
  for (int i = 0; i < 300; ++i) {
    auto a = some_set(random, i % 12), b = some_set(random, i % 9);
    auto both = common(a, b), all = joined(a, b);
    EXPECT_EQ(all, joined(b, a));
    EXPECT_EQ(both, common(b, a));
    EXPECT_EQ(joined(without(a, b), both), a);
    EXPECT_EQ(all.size(), a.size() + b.size() - both.size());
    EXPECT_TRUE(common(without(a, b), b).empty());
    EXPECT_TRUE(without(a, a).empty());
    EXPECT_TRUE(without(without_parts(a, b), without(a, b)).empty());
  }
}

} // namespace
} // namespace troupe::policies::managed_fields
