#include "policies/diagnostics/chaos/faults.hpp"
#include "policies/diagnostics/chaos/features.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::chaos {
namespace {

scenario with_all_features() {
  scenario base{.name = "combined", .cluster = {.control_plane = 3, .workers = 2}};
  for (std::size_t index = 0; index < feature_names.size(); ++index)
    base.features.insert(static_cast<feature>(index));
  base.load.watches = {.clients = 1, .resources = {"secrets", "pods"}};
  return base;
}

TEST(combined_features, seeds_reach_every_subset) {
  const auto base = with_all_features();
  std::set<std::set<feature>> subsets;
  for (std::uint64_t seed = 1; seed <= 3'000; ++seed)
    subsets.insert(choose_features(base, seed));
  EXPECT_EQ(subsets.size(), 256U);
}

TEST(combined_features, a_seed_uses_only_the_features_that_it_chose) {
  const auto base = with_all_features();
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const auto chosen = choose_features(base, seed);
    const auto plan = combine_features(base, seed);
    const auto has = [&](fault_kind kind) { return std::ranges::count(plan.schedule, kind, &fault::what) > 0; };
    EXPECT_EQ(plan.cluster.shards > 1, chosen.contains(feature::shards));
    EXPECT_EQ(plan.load.rotations.every_ms > 0, chosen.contains(feature::rotation));
    EXPECT_EQ(has(fault_kind::restore), chosen.contains(feature::restores));
    EXPECT_EQ(has(fault_kind::disk_rollback) || has(fault_kind::stale_clone), chosen.contains(feature::disk_copies));
    EXPECT_EQ(has(fault_kind::new_address), chosen.contains(feature::address_changes));
    EXPECT_EQ(has(fault_kind::move_resource), chosen.contains(feature::moves) && chosen.contains(feature::shards));
    EXPECT_EQ(has(fault_kind::old_release), chosen.contains(feature::mixed_versions));
  }
}

TEST(combined_features, the_scenario_and_its_minimized_forms_can_be_saved_and_read) {
  std::vector<scenario> scenarios{with_all_features()};
  for (std::uint64_t seed = 1; seed <= 50; ++seed)
    scenarios.push_back(minimize(with_all_features(), seed, [](const scenario&) { return false; }));
  for (const auto& each : scenarios) {
    const auto loaded = read_scenario(document_of(each));
    ASSERT_TRUE(loaded) << loaded.error();
    EXPECT_EQ(document_of(*loaded), document_of(each));
    EXPECT_EQ(loaded->features, each.features);
    EXPECT_EQ(loaded->load.watches.resources, each.load.watches.resources);
  }
}

TEST(combined_features, invalid_scenarios_are_rejected) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"features": ["shard"]})", "features[0] is not a known name"},
      {R"({"features": ["shards"], "workload": {"owner": {}}})", "lets the seed choose the nodes"},
      {R"({"faults": {"random": {"kinds": {"moveResource": 1}}}})", "cannot be random"},
      {R"({"faults": {"schedule": [{"fault": "moveResource"}]}})", "must have a resource"},
      {R"({"faults": {"schedule": [{"fault": "moveResource", "resource": "secrets", "shard": 1}]}})",
       "has a shard that does not exist"}};
  for (const auto& [text, expected] : cases) {
    auto document = api::json::parse(text).as_object();
    document["name"] = "invalid";
    const auto loaded = read_scenario(document);
    ASSERT_FALSE(loaded) << text;
    EXPECT_THAT(loaded.error().message(), testing::HasSubstr(expected));
  }
}

} // namespace
} // namespace troupe::policies::chaos
