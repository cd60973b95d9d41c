#include "policies/backup/interface/backup_protection.hpp"
#include <functional>
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

using namespace std::chrono_literals;

TEST(backup_protection_test, each_gap_has_its_state_and_a_message) {
  const std::vector<std::pair<std::string_view, std::function<void(protection_facts&)>>> changes{
      {"Protected", [](auto& facts) { facts.backups[0].taken -= 15h; }},
      {"Excluded", [](auto& facts) { facts.excluded = true; }},
      {"Unsupported", [](auto& facts) { facts.supported = false; }},
      {"Unknown", [](auto& facts) { facts.error = "timeout"; }},
      {"NotScheduled", [](auto& facts) { facts.selected = false; }},
      {"NotScheduled", [](auto& facts) { facts.interval = 0h; }},
      {"NoBackup", [](auto& facts) { facts.backups[0].lineage = "ffffffff"; }},
      {"Inherited", [](auto& facts) { facts.lineage = facts.lineage.child(1); }},
      {"Damaged", [](auto& facts) { facts.backups.emplace_back().set_damaged("truncated"); }},
      {"Stale", [](auto& facts) { facts.backups[0].taken -= 16h; }},
      {"Stale", [](auto& facts) { facts.backups[0].taken += 1h; }},
      {"Stale", [](auto& facts) { facts.needs_key = true; }},
      {"Stale", [](auto& facts) { facts.has_node = false; }},
      {"Unverified", [](auto& facts) { facts.backups[0].health = backup_health::unverified; }},
      {"SameDisk", [](auto& facts) { facts.survives = survived_loss::nothing; }}};
  const api::time_point now(100h);
  for (const auto& [state, change] : changes) {
    protection_facts facts{.interval = 12h, .survives = survived_loss::host};
    facts.backups.push_back({.taken = now, .health = backup_health::verified});
    change(facts);
    const auto result = assess_protection(facts, now);
    EXPECT_EQ(result.state, state);
    EXPECT_EQ(result.message.empty(), state == "Protected" || state == "Excluded") << state;
  }
}

} // namespace
} // namespace troupe::policies::cluster
