#include "actors/framework/informer/apply.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::informer {
namespace {

TEST(difference, a_recreated_object_is_removed_and_then_added) {
  api::object_table old, fresh;
  old.put(api::object::parse(R"({"metadata":{"name":"x","uid":"first"}})", 1));
  fresh.put(api::object::parse(R"({"metadata":{"name":"x","uid":"second"}})", 3));
  const auto changes = difference(old, fresh);
  ASSERT_EQ(changes.size(), 2U);
  EXPECT_TRUE(changes[0].before && !changes[0].after);
  EXPECT_TRUE(!changes[1].before && changes[1].after);
  EXPECT_TRUE(difference(fresh, fresh).empty());
}

TEST(difference, another_history_can_reuse_the_revision_of_an_object) {
  const auto table_with = [](const std::string& value) {
    api::object_table out;
    out.put(api::object::parse(R"({"metadata":{"name":"x","uid":"first"},"data":{"k":")" + value + "\"}}", 7));
    return out;
  };
  EXPECT_EQ(difference(table_with("abandoned"), table_with("current")).size(), 1U);
  EXPECT_TRUE(difference(table_with("current"), table_with("current")).empty());
}

} // namespace
} // namespace troupe::actors::informer
