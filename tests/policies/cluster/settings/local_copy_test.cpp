#include "policies/cluster/settings/local_copy.hpp"
#include "tests/policies/cluster/settings/sample_catalog.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::stored_settings {
namespace {

local_copy copy_on_trial() {
  const auto all = cluster::placeable_components;
  return {"cluster", 7, {value_map{{"audit", "old"}}, all}, host_values{value_map{{"audit", "new"}}, all}};
}

TEST(settings_copy, every_kind_of_damage_is_detected) {
  const auto content = encode(copy_on_trial());
  EXPECT_TRUE(decode_local_copy(content, "cluster", 7).value() == copy_on_trial());
  EXPECT_FALSE(decode_local_copy(content, "cluster", 8).has_value());
  EXPECT_FALSE(decode_local_copy(content, "other", 7).has_value());
  for (std::size_t at = 0; at + 1 < content.size(); ++at) {
    auto changed = content;
    changed[at] ^= 1;
    EXPECT_FALSE(decode_local_copy(changed, "cluster", 0).has_value()) << at;
    EXPECT_FALSE(decode_local_copy(content.substr(0, at), "cluster", 0).has_value()) << at;
  }
}

TEST(settings_copy, failures_fall_back_to_the_previous_values_and_then_to_none) {
  auto copy = copy_on_trial();
  EXPECT_TRUE(copy.note_failure({}, "error"));
  EXPECT_EQ(copy.usable({}).values.at("audit"), "old");
  EXPECT_TRUE(copy.note_failure({}, "error"));
  EXPECT_TRUE(copy.usable({}).components.empty());
  EXPECT_FALSE(copy.note_failure({}, "error"));
  EXPECT_EQ(copy.usable({}).values.at("audit"), "old");
}

TEST(settings_copy, a_trial_survives_one_crash_but_not_two) {
  auto copy = copy_on_trial();
  for (const auto* expected : {"new", "new", "old"}) {
    copy.note_start({});
    EXPECT_EQ(copy.usable({}).values.at("audit"), expected);
  }
}

TEST(settings_copy, only_a_change_for_a_started_component_needs_a_restart) {
  const component_set both{component::apiserver, component::ingress};
  const host_values wanted{value_map{{"port", "8080"}}, both};
  EXPECT_TRUE(needs_restart(sample_catalog(), {{}, both}, wanted, {}, both));
  EXPECT_FALSE(needs_restart(sample_catalog(), {{}, both}, wanted, wanted.values, both));
  EXPECT_FALSE(needs_restart(sample_catalog(), {{}, {component::apiserver}}, wanted, {}, both));
  EXPECT_TRUE(needs_restart(sample_catalog(), {}, {{}, both}, {}, both));
}

} // namespace
} // namespace troupe::policies::stored_settings
