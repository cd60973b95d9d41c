#include "policies/framework/mutations.hpp"
#include "tests/simulation/raft/cluster.hpp"
#include <cstdlib>
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::tests::simulation {
namespace {

std::uint64_t number_from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

/// TROUPE_SEED=n replays one seed and prints its events; TROUPE_SEEDS=n sets how many are tried.
TEST(raft_simulation, keeps_all_promises_whatever_breaks) {
  if (const auto seed = number_from_environment("TROUPE_SEED", 0)) {
    EXPECT_EQ(cluster({.seed = seed, .trace = true}).run().violation, "");
    return;
  }
  tally all;
  const auto seeds = number_from_environment("TROUPE_SEEDS", 100);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const auto report = cluster({.seed = seed}).run();
    ASSERT_EQ(report.violation, "") << "replay with TROUPE_SEED=" << seed;
    all.add(report.counts);
  }
  fmt::print("{} seeds: {} events, {} elections, {} commits, {} acknowledged, {} crashes, {} partitions, "
             "{} snapshots, {} changes ({} joint), {} transfers, {} reads, {} lease reads\n",
             seeds, all.events, all.elections, all.commits, all.acknowledged, all.crashes, all.partitions,
             all.snapshots, all.changes, all.joints, all.transfers, all.reads, all.lease_reads);
  // A simulation in which nothing happens proves nothing.
  EXPECT_GT(all.acknowledged, 10 * seeds);
  for (const auto count : {all.elections, all.crashes, all.partitions, all.changes, all.reads, all.lease_reads})
    EXPECT_GT(count, seeds);
  for (const auto count : {all.snapshots, all.joints, all.transfers})
    EXPECT_GT(count, seeds / 4);
}

TEST(raft_simulation, gives_the_same_trace_for_the_same_seed) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const auto first = cluster({.seed = seed}).run(), second = cluster({.seed = seed}).run();
    EXPECT_EQ(first.trace, second.trace);
    EXPECT_EQ(first.counts.events, second.counts.events);
    EXPECT_NE(first.trace, cluster({.seed = seed + 100}).run().trace);
  }
}

struct broken_driver {
  const char* name;
  sabotage broken;
};

class raft_simulation_notices : public testing::TestWithParam<broken_driver> {};

TEST_P(raft_simulation_notices, a_driver_that_breaks_its_contract) {
  for (std::uint64_t seed = 1; seed <= 600; ++seed)
    if (!cluster({.seed = seed, .broken = GetParam().broken}).run().violation.empty()) return;
  FAIL() << "no seed shows it";
}

INSTANTIATE_TEST_SUITE_P(, raft_simulation_notices,
                         testing::Values(broken_driver{"forgets_votes", sabotage::forgets_votes},
                                         broken_driver{"promises_early", sabotage::promises_early},
                                         broken_driver{"reports_early", sabotage::reports_early},
                                         broken_driver{"loses_last_entry", sabotage::loses_last_entry}),
                         [](const auto& test) { return test.param.name; });

#ifdef TROUPE_MUTATIONS
/// Among whole clusters it takes luck: a voter that comes back hears no candidate until a leader's lease must be over.
TEST(raft_mutations, notice_a_vote_that_is_not_kept_over_a_restart) {
  policies::mutations::switched_on = policies::mutations::bug::second_vote;
  std::string said;
  std::uint64_t seed = 0;
  while (said.empty() && seed < 500) said = cluster({.seed = ++seed}).run().violation;
  policies::mutations::switched_on = policies::mutations::bug::none;
  EXPECT_NE(said.find("term"), std::string::npos) << said;
  fmt::print("second_vote: seed {}: {}\n", seed, said);
}
#endif

} // namespace
} // namespace troupe::tests::simulation
