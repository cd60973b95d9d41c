#include "policies/diagnostics/chaos/faults.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

using cluster::component;
using cluster::component_set;

constexpr shape random_shape{.control_plane = 3, .workers = 3, .random_placement = true};

error_or<scenario> parse_scenario(const std::string& fields) {
  return read_scenario(api::json::parse(R"({"name": "test", )" + fields + "}").as_object());
}

TEST(chaos_placement, nodes_have_their_roles_by_default) {
  EXPECT_EQ(initial_layout({1, 1}, 7), (layout{cluster::control_plane_components, cluster::worker_components}));
}

TEST(chaos_placement, random_layouts_are_valid_and_have_specialized_hosts) {
  std::set<std::string> seen;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const auto hosts = initial_layout(random_shape, seed);
    ASSERT_EQ(hosts, initial_layout(random_shape, seed));
    EXPECT_TRUE(hosts.front().has_all(cluster::trusted_components));
    component_set all;
    for (std::size_t i = 0; i < hosts.size(); ++i) {
      EXPECT_EQ(hosts[i].has_any(cluster::trusted_components), i < random_shape.control_plane);
      all = all | hosts[i];
      seen.insert(to_text(hosts[i]));
    }
    EXPECT_EQ(all, cluster::placeable_components);
  }
  for (const auto* alone : {"store", "apiserver", "scheduler", "controller-manager", "dns"})
    EXPECT_TRUE(seen.contains(alone)) << alone;
}

TEST(chaos_placement, random_moves_go_from_a_host_with_the_component_to_one_without) {
  scenario s{.cluster = random_shape};
  s.random = {.every_ms = 500, .weights = {{fault_kind::move_component, 1}}};
  auto hosts = initial_layout(s.cluster, 3);
  const auto plan = plan_faults(s, 3);
  ASSERT_GT(plan.size(), 50U);
  for (const auto& f : plan) {
    const auto moved = f.component.value_or(component::network);
    if (f.what == fault_kind::move_component) {
      EXPECT_TRUE(hosts[f.other - 1].has(moved) && !hosts[f.node - 1].has(moved)) << describe(f, s.cluster);
    }
    apply_change(f, hosts);
  }
}

TEST(chaos_placement, random_changes_never_remove_the_last_kubelet) {
  const layout hosts{cluster::trusted_components, {component::kubelet}};
  chance random(1);
  int kubelet_changes = 0;
  for (int round = 0; round < 500; ++round) {
    fault change{.what = fault_kind::remove_component};
    choose_change(change, hosts, random);
    if (change.component != component::kubelet) continue;
    ++kubelet_changes;
    EXPECT_EQ(change.what, fault_kind::add_component);
  }
  EXPECT_GT(kubelet_changes, 0);
}

TEST(chaos_placement, a_minimized_scenario_keeps_its_placement) {
  const auto read = parse_scenario(R"("cluster": {"placement": "random"}, "faults": {"schedule": [
      {"at": "2s", "fault": "moveComponent", "component": "scheduler", "other": "master1", "node": "worker4"}]})");
  ASSERT_TRUE(read) << read.error();
  const auto again = read_scenario(document_of(*read));
  ASSERT_TRUE(again) << again.error();
  EXPECT_TRUE(again->cluster.random_placement);
  EXPECT_EQ(describe(again->schedule.at(0), again->cluster),
            "at 2000 ms: moveComponent scheduler from master1 to worker4");
}

TEST(chaos_placement, invalid_scenarios_are_rejected) {
  const auto schedule = [](const std::string& fields) {
    return R"("faults": {"schedule": [{"node": "master1", )" + fields + "}]}";
  };
  for (const auto& [fields, error] : std::vector<std::pair<std::string, std::string>>{
           {R"("cluster": {"placement": "spread"})", "neither roles nor random"},
           {R"("cluster": {"placement": "random"}, "workload": {"owner": {}})", "needs the placement by roles"},
           {schedule(R"("fault": "addComponent")"), "without a component"},
           {schedule(R"("fault": "addComponent", "component": "network")"), "is not a component"},
           {schedule(R"("fault": "moveComponent", "component": "dns")"), "without the second node"},
           {schedule(R"("fault": "crash", "component": "dns")"), "does not take one"}}) {
    const auto read = parse_scenario(fields);
    ASSERT_FALSE(read) << fields;
    EXPECT_NE(read.error().message().find(error), std::string::npos) << read.error();
  }
}

TEST(chaos_placement, a_host_is_granted_only_what_its_components_need) {
  EXPECT_TRUE(is_granted({component::scheduler}, "full_cache/pods", true));
  EXPECT_FALSE(is_granted({component::scheduler, component::kubelet}, "full_cache/secrets", true));
  EXPECT_FALSE(is_granted({component::scheduler}, "watch_cache/secrets", true));
  EXPECT_FALSE(is_granted({component::scheduler}, "informer/secrets", false));
  EXPECT_FALSE(is_granted({component::scheduler}, "kubelet/worker4", true));
  EXPECT_FALSE(is_granted({component::controller_manager}, "store/0", true));
  EXPECT_FALSE(is_granted({component::store}, "watch_cache/pods", true));
  EXPECT_TRUE(is_granted({component::metrics}, "kubelet/worker4", true));
  EXPECT_TRUE(is_granted({component::kubelet}, "watch_cache/secrets", true));
  EXPECT_TRUE(is_granted({component::apiserver}, "store/0", true));
}

} // namespace
} // namespace troupe::policies::chaos
