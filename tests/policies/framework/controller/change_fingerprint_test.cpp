#include "policies/framework/controller/loop_guard.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

TEST(change_fingerprint, depends_only_on_what_a_write_changes) {
  const auto of = [](const char* before, const char* after) {
    return change_fingerprint(api::json::parse(before).as_object(), api::json::parse(after).as_object());
  };
  const auto scale = of(R"({"n":2,"other":[1]})", R"({"n":1,"other":[1]})");
  EXPECT_EQ(of(R"({"n":3,"other":[2]})", R"({"other":[2],"n":1})"), scale);
  EXPECT_NE(of(R"({"n":1})", R"({"n":2})"), scale);
  EXPECT_EQ(of(R"({"a":[{"lastUpdateTime":"1"}]})", R"({"a":[{"lastUpdateTime":"2"}]})"), 0U);
  EXPECT_EQ(of(R"({"c":[{"type":"a","status":1},{"type":"b","status":2}]})",
               R"({"c":[{"type":"b","status":2},{"type":"a","status":1}]})"),
            0U);
  for (const auto* after : {"{}", R"({"a":[]})", R"({"a":{}})", R"({"a":[1,1]})"})
    EXPECT_NE(of(R"({"a":[1]})", after), 0U) << after;
}

} // namespace
} // namespace troupe::policies::controllers
