#include "tests/policies/apiserver/strategy/documents.hpp"

namespace troupe::policies::strategy {
namespace {

TEST(device_taint_rule_strategy, only_a_new_effect_resets_the_time) {
  fixture f;
  const auto old = parse(R"({"metadata":{"name":"t"},
    "spec":{"taint":{"key":"k","effect":"None","timeAdded":"2001-01-01T00:00:00Z"}}})");
  const auto time_after = [&](std::string_view field, std::string_view value) {
    auto body = old;
    api::set_at(body, {"spec", "taint", field}, api::json::value(value));
    prepare_for_update({"resource.k8s.io", "v1", "DeviceTaintRule"}, "", body, old, f.ctx);
    return std::string(api::string_at(body, {"spec", "taint", "timeAdded"}));
  };
  EXPECT_EQ(time_after("key", "other"), "2001-01-01T00:00:00Z");
  EXPECT_EQ(time_after("effect", "NoExecute"), api::format_time(f.ctx.now));
  EXPECT_EQ(time_after("timeAdded", "2002-01-01T00:00:00Z"), "2002-01-01T00:00:00Z");
}

} // namespace
} // namespace troupe::policies::strategy
