#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kinds {
namespace {

TEST(kinds, each_is_found_by_its_group_and_name) {
  for (auto& each : all())
    EXPECT_EQ(&of({std::string(each.group), "v1", std::string(each.name)}), &each.rules) << each.name;
}

TEST(kinds, others_have_nothing_of_their_own) {
  auto& none = of({"example.com", "v1", "Pod"});
  EXPECT_TRUE(!none.defaults && !none.valid.always && !none.columns && !none.warn);
}

TEST(kinds, every_column_is_described_and_survives_an_empty_object) {
  using api::json::object;
  for (auto& each : all()) {
    if (!each.rules.columns) continue;
    object bare{{"metadata", object()}};
    for (auto& c : *each.rules.columns) {
      EXPECT_FALSE(c.description.empty()) << each.name << " " << c.name;
      EXPECT_NO_THROW((void)c.cell({bare, {}})) << each.name << " " << c.name;
      EXPECT_NO_THROW((void)c.cell({object(), {}})) << each.name << " " << c.name;
    }
  }
}

} // namespace
} // namespace troupe::policies::kinds
