#include "policies/cluster/lifecycle.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {

namespace {

assignment assigned(std::string_view components, std::uint64_t generation = 2) {
  return {known_components(components), {}, generation};
}

TEST(lifecycle_plan, only_the_store_the_api_server_and_the_kubelet_need_a_restart) {
  const auto saved = assigned("scheduler");
  EXPECT_EQ(plan_placement(saved, saved, false), placement_action::none);
  EXPECT_EQ(plan_placement(saved, assigned("scheduler", 3), false), placement_action::save);
  EXPECT_EQ(plan_placement(saved, assigned("dns"), false), placement_action::save);
  for (const auto* name : {"store", "apiserver", "kubelet"})
    EXPECT_EQ(plan_placement(saved, assigned(name), false), placement_action::restart) << name;
  EXPECT_EQ(plan_placement(saved, saved, true), placement_action::restart);
}

TEST(lifecycle_plan, only_a_newly_assigned_store_may_start_empty) {
  EXPECT_TRUE(plan_adoption(assigned("worker"), assigned("store")).initializes_store);
  EXPECT_FALSE(plan_adoption(assigned("store"), assigned("control-plane")).initializes_store);
  EXPECT_FALSE(plan_adoption(assigned("control-plane"), assigned("apiserver")).stays_founder);
}

TEST(lifecycle_plan, a_node_removes_what_belongs_to_lost_components) {
  EXPECT_TRUE(plan_adoption(assigned("worker"), assigned("dns")).removes_pods);
  EXPECT_FALSE(plan_adoption(assigned("worker"), assigned("kubelet")).removes_pods);
  EXPECT_TRUE(plan_adoption(assigned("store"), assigned("store")).removes_api_credentials);
  EXPECT_FALSE(plan_adoption(assigned("store"), assigned("apiserver")).removes_api_credentials);
  EXPECT_FALSE(plan_adoption(assigned("worker", 1), assigned("worker", 1)).removes_api_credentials);
}

TEST(lifecycle_plan, a_node_gets_new_keys_and_reports_them_once_it_serves) {
  const key_version next{1, "add-ca"};
  EXPECT_EQ(plan_keys({}, {{}, next}, true), key_task::fetch);
  EXPECT_EQ(plan_keys({}, {{}, next, true}, true, /*has_keyring=*/true), key_task::create);
  EXPECT_EQ(plan_keys({}, {{}, next, true}, true, /*has_keyring=*/false), key_task::fetch);
  EXPECT_EQ(plan_keys(next, {{}, next}, false), key_task::none);
  EXPECT_EQ(plan_keys(next, {{}, next}, true), key_task::report);
  EXPECT_EQ(plan_keys(next, {next, next}, true), key_task::none);
  EXPECT_EQ(plan_keys({}, {next, next}, true), key_task::none);
  EXPECT_EQ(plan_keys({}, {next, next}, true, /*has_keyring=*/true), key_task::fetch);
}

} // namespace

} // namespace troupe::policies::cluster
