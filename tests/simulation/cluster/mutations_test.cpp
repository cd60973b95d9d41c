#include "policies/cluster/join/placement_change.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include "tests/support/violations.hpp"
#include "tools/chaos/simulated_run.hpp"
#include <cstdlib>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

namespace troupe::tools::chaos {
namespace {

using actors::simulation::mutation;
using policies::chaos::fault_kind;
using policies::mutations::bug;

using weights = std::map<fault_kind, std::uint32_t>;

/// Many clients on few registers, on three control-plane nodes that fail in the given ways.
policies::chaos::scenario stormy(const weights& kinds, std::uint64_t every_ms = 2'000,
                                 std::uint64_t longest_ms = 3'000) {
  policies::chaos::scenario s;
  s.name = "stormy";
  s.cluster = {.control_plane = 3, .workers = 1};
  s.run_ms = 20'000;
  s.converge_ms = 30'000;
  s.load.registers = {.keys = 2, .clients = 6, .every_ms = 100};
  s.random.every_ms = every_ms;
  s.random.for_max_ms = longest_ms;
  s.random.weights = kinds;
  s.random.control_plane_percent = 100;
  // Many bugs also corrupt an informer, and each test must show that its own check works.
  s.checks = policies::chaos::known_checks();
  s.checks.erase("informers");
  return s;
}

struct notice {
  std::uint64_t seed = 0; ///< the first one that noticed; 0: none
  std::string said;
};
notice noticed(const policies::chaos::scenario& s, mutation wrong, std::uint64_t first, std::uint64_t seeds) {
  spdlog::set_level(spdlog::level::off);
  for (auto seed = first; seed < first + seeds; ++seed)
    if (auto r = simulated_run(s, seed, wrong).run(); !r.violation.empty()) return {seed, r.violation};
  return {};
}

TEST(simulated_run, notices_disks_that_say_that_they_have_synced_and_have_not) {
  EXPECT_NE(noticed(stormy({{fault_kind::power, 1}}), mutation::skips_syncs, 1, 20).said, "");
}

/// Frames that do not fit break a connection, and what was lost with it is asked for again.
TEST(simulated_run, holds_where_nothing_is_wrong_and_where_connections_lose_or_swap_what_they_carry) {
  for (auto wrong : {mutation::none, mutation::loses_packets, mutation::swaps_packets})
    EXPECT_EQ(noticed(stormy({{fault_kind::power, 1}}), wrong, 1, 1).said, "") << static_cast<int>(wrong);
}

TEST(simulated_run, fails_if_an_invariant_is_violated) {
  violation_record::add("invariant violated on purpose");
  EXPECT_TRUE(noticed(stormy({}), mutation::none, 1, 1).said.ends_with("invariant violated on purpose"));
}

#ifdef TROUPE_MUTATIONS

struct known_bug {
  const char* name;
  bug which;
  policies::chaos::scenario where;
  std::uint64_t seed; ///< one that is known to notice
  const char* said;   ///< a part of what it says
};
void PrintTo(const known_bug& b, std::ostream* out) { *out << b.name; }

policies::chaos::scenario with(policies::chaos::scenario s,
                               const std::function<void(policies::chaos::scenario&)>& more) {
  more(s);
  return s;
}

policies::chaos::fault on(std::uint64_t at_ms, std::uint64_t for_ms, fault_kind what, std::uint64_t node = 1,
                          std::uint64_t other = 2, std::int64_t by_ms = 0, const char* actor = "") {
  policies::chaos::fault f;
  f.at_ms = at_ms, f.for_ms = for_ms, f.what = what, f.node = node, f.other = other, f.amount_ms = by_ms,
  f.actor = actor;
  return f;
}

std::vector<known_bug> known_bugs() {
  using policies::chaos::scenario;
  const weights power{{fault_kind::power, 1}}, crash{{fault_kind::crash, 1}};
  auto busy = [](scenario& s) { s.load.registers = {.keys = 2, .clients = 12, .every_ms = 30}; };
  return {
      {"unsynced_log", bug::unsynced_log, stormy(power), 1, ""},
      {"early_answer", bug::early_answer, with(stormy({{fault_kind::isolate, 1}, {fault_kind::slow, 1}}, 1'000), busy),
       1, ""},
      {"dropped_event", bug::dropped_event,
       with(stormy(crash),
            [&](scenario& s) {
              busy(s);
              s.random = {};
              for (std::uint64_t node : {1, 2, 3})
                s.schedule.push_back(on(2'000, 5'000, fault_kind::slow_actor, node, 0, 400, "observer"));
            }),
       1, "reported revision"},
      {"stale_read", bug::stale_read, stormy({{fault_kind::pause, 1}}, 2'000, 6'000), 1, "a read"},
      {"forgotten_finalizer", bug::forgotten_finalizer,
       with(stormy(crash), [](scenario& s) { s.load.guards.every_ms = 3'000; }), 1, "finalizer"},
      {"double_binding", bug::double_binding,
       // Pods queue up at the scheduler. Their bindings then time out at the API server, and are sent again.
       with(stormy(crash),
            [](scenario& s) {
              s.cluster.workers = 3;
              s.load.registers = {};
              s.load.rollouts = {.deployments = 3, .replicas = 6, .every_ms = 1'500};
              s.random = {};
              for (std::uint64_t node : {1, 2, 3}) {
                s.schedule.push_back(on(1'000, 4'000, fault_kind::slow_actor, node, 0, 4'000, "scheduler"));
                s.schedule.push_back(on(4'900, 7'000, fault_kind::slow_actor, node, 0, 7'000, "apiserver"));
              }
            }),
       1, "was bound to"},
      {"lost_update", bug::lost_update,
       with(stormy(crash, 5'000), [](scenario& s) { s.load.registers = {.keys = 1, .clients = 12, .every_ms = 20}; }),
       1, "lost"},
      {"late_resume", bug::late_resume,
       with(stormy(crash), [](scenario& s) { s.load.watches = {.clients = 6, .every_ms = 1'000}; }), 1, ""},
      {"foreign_adoption", bug::foreign_adoption, with(stormy(crash), [](scenario& s) { s.load.strangers.pods = 2; }),
       1, "was adopted by"},
      {"foreign_endpoints", bug::foreign_endpoints,
       with(stormy(crash), [](scenario& s) { s.load.handwritten.sets = 1; }), 1, "created by a user"},
      {"unbraked_eviction", bug::unbraked_eviction,
       with(stormy(crash),
            [](scenario& s) {
              s.cluster.workers = 4;
              s.load.registers = {};
              s.load.steady = {.deployments = 1, .replicas = 4};
              s.random = {};
              s.run_ms = 420'000;
              s.schedule.push_back(on(10'000, 400'000, fault_kind::split));
              s.schedule.back().side = {4, 5, 6};
            }),
       1, "unexpectedly"},
      {"reused_snapshot", bug::reused_snapshot, stormy(crash), 1, ""},
      {"ignored_membership", bug::ignored_membership, with(stormy(power, 6'000, 12'000), busy), 1, "voters"},
  };
}

policies::chaos::scenario parsed_scenario(const std::string& fields) {
  return policies::chaos::read_scenario(json::parse(R"({"name":"bug",)" + fields + "}").as_object()).value();
}

/// Bugs that leave the store linearizable or need a lost disk. Each scenario sets up its bug, so most seeds find it.
std::vector<known_bug> silent_bugs() {
  const std::string small = R"("cluster":{"controlPlane":1,"workers":1},"run":"3s",)";
  return {
      // A member that catches up passes more events to its caches than their windows hold. This needs a seed
      // that lowers the window, which does not depend on the trace.
      {"skipped_events", bug::skipped_events, parsed_scenario(R"(
         "cluster":{"controlPlane":3,"workers":0,"limits":"tiny"},"run":"5s","checks":["informers"],
         "workload":{"bursts":{"objects":12,"every":"1s"},"revocations":{"every":"200ms"}},
         "faults":{"schedule":[{"at":"1s","for":"1500ms","fault":"pause","node":"master3"}]})"),
       2, "informer"},
      // The old leader sees new Jobs before it notices that it has lost the Lease.
      {"unfenced_leader", bug::unfenced_leader, parsed_scenario(R"(
         "cluster":{"controlPlane":3,"workers":1},"run":"9s","workload":{"oneShotJobs":{"every":"700ms"}},
         "faults":{"schedule":[{"at":"2s","for":"4s","fault":"pause","node":"master1"},
           {"at":"2s","for":"7s","fault":"slowActor","node":"master1","actor":"election","by":"3s"}]})"),
       1, "two pods"},
      // Only master1 and master2 have the latest writes. Then master3 and an empty master2 form a majority.
      {"emptied_voter", bug::emptied_voter, parsed_scenario(R"(
         "cluster":{"controlPlane":3,"workers":0},"run":"9s","workload":{"registers":{"clients":2}},
         "faults":{"schedule":[{"at":"3s","for":"1s","fault":"crash","node":"master3"},
           {"at":"3900ms","for":"5s","fault":"crash","node":"master1"},
           {"at":"3900ms","for":"5s","fault":"lostStore","node":"master2"}]})"),
       1, "revision"},
      {"unreadable_write", bug::unreadable_write,
       parsed_scenario(small + R"("workload":{"unusualValues":{"every":"100ms"}},"checks":["writes"])"), 1,
       "does not read back"},
      {"overcommitted_node", bug::overcommitted_node,
       parsed_scenario(small + R"("workload":{"competingPods":{"every":"1s"}})"), 1, "overcommitted"},
      {"stale_permissions", bug::stale_permissions,
       parsed_scenario(small + R"("workload":{"revocations":{"every":"1s"}})"), 1, "read Secrets"},
      {"impaired_leader", bug::impaired_leader, parsed_scenario(R"(
         "cluster":{"controlPlane":3,"workers":1},"run":"2s","checks":["progress"],
         "faults":{"lasting":{"for":"30s","kinds":{"hungDisk":1,"fullDisk":1}}})"),
       1, "did not finish in time"},
      {"unreported_disk", bug::unreported_disk, parsed_scenario(R"(
         "cluster":{"controlPlane":3,"workers":1},"run":"2s","checks":["detection"],
         "faults":{"lasting":{"for":"30s","kinds":{"hungDisk":1}}})"),
       1, "no problem DiskUnresponsive names"},
  };
}

/// Bugs that an invariant in the product must detect.
std::vector<known_bug> invariant_bugs() {
  const std::string idle = R"("cluster":{"controlPlane":3,"workers":1},"run":"20s",)";
  const auto quiet = parsed_scenario(idle + R"("workload":{})");
  const auto crash_of = [&idle](const std::string& node) {
    return parsed_scenario(idle + R"("faults":{"schedule":[{"at":"15s","for":"4s","fault":"crash","node":")" + node + R"("}]})");
  };
  const auto stuck = parsed_scenario(idle + R"(
    "faults":{"schedule":[{"at":"1s","for":"12s","fault":"slowActor","node":"master2","actor":"presence","by":"12s"}]})");
  const auto jobs = parsed_scenario(R"(
    "cluster":{"controlPlane":1,"workers":1},"run":"3s","workload":{"oneShotJobs":{"every":"1s"}})");
  return {
      {"unskipped_window", bug::unskipped_window, crash_of("master1"), 1, "no published revision is reused"},
      {"unlogged_renewals", bug::unlogged_renewals, crash_of("master3"), 1, "the log has replaced its renewals"},
      {"early_renewal_reply", bug::early_renewal_reply, quiet, 1, "on all members or in the log"},
      {"unreserved_renewal", bug::unreserved_renewal,
       parsed_scenario(R"("cluster":{"controlPlane":1,"workers":3,"limits":"tiny"},"run":"120s")"), 1,
       "has a reserved revision"},
      {"unfenced_catch_up", bug::unfenced_catch_up, jobs, 1, "earlier terms are fenced"},
      {"unconditional_write", bug::unconditional_write, jobs, 1, "requires an existing term key"},
      {"unannounced_term", bug::unannounced_term, jobs, 1, "rewrites its term key"},
      {"late_probation", bug::late_probation, stuck, 1, "a stuck peer as responsive"},
  };
}

constexpr std::uint64_t usual_tries = 25;

class mutations : public testing::TestWithParam<known_bug> {
protected:
  ~mutations() override { policies::mutations::switched_on = bug::none; }
};

/// From the seed that is known to notice. Every change of the program changes what a seed means, so a few more may try;
/// TROUPE_SEEDS=n says how many.
TEST_P(mutations, are_found) {
  auto& b = GetParam();
  policies::mutations::switched_on = b.which;
  const char* many = std::getenv("TROUPE_SEEDS");
  auto [seed, said] = noticed(b.where, mutation::none, b.seed, many ? std::strtoull(many, nullptr, 10) : usual_tries);
  EXPECT_NE(said, "") << b.name;
  // An invariant in the product may detect the bug before a check sees its effect.
  EXPECT_TRUE(said.find(b.said) != said.npos || said.find("invariant violated") != said.npos) << said;
  std::printf("%s: seed %llu %s\n", b.name, static_cast<unsigned long long>(seed), said.c_str());
  policies::mutations::switched_on = bug::none;
  EXPECT_EQ(noticed(b.where, mutation::none, seed, 1).said, "") << "it is the bug that was noticed";
}

INSTANTIATE_TEST_SUITE_P(all, mutations, testing::ValuesIn(known_bugs()),
                         [](auto& x) { return std::string(x.param.name); });
INSTANTIATE_TEST_SUITE_P(silent, mutations, testing::ValuesIn(silent_bugs()),
                         [](auto& x) { return std::string(x.param.name); });

class invariant_mutations : public mutations {};

TEST_P(invariant_mutations, violate_their_own_invariant) {
  const auto& b = GetParam();
  policies::mutations::switched_on = b.which;
  const auto [seed, said] = noticed(b.where, mutation::none, b.seed, usual_tries);
  ASSERT_THAT(said, testing::AllOf(testing::HasSubstr("invariant violated"), testing::HasSubstr(b.said)));
  policies::mutations::switched_on = bug::none;
  EXPECT_EQ(noticed(b.where, mutation::none, seed, 1).said, "");
}

INSTANTIATE_TEST_SUITE_P(all, invariant_mutations, testing::ValuesIn(invariant_bugs()),
                         [](auto& x) { return std::string(x.param.name); });

TEST(injected_bug, a_placement_without_a_store_violates_an_invariant) {
  using policies::cluster::component;
  policies::joining::placement_view view{.nodes = {{.id = 1, .name = "a"}}};
  view.nodes[0].place({component::store, component::apiserver});
  const policies::joining::placement_change change{.node = "a", .remove = {component::store}};
  EXPECT_FALSE(plan_change(change, view));
  policies::mutations::switched_on = bug::orphaned_component;
  const auto violation = tests::violation_of([&] { std::ignore = plan_change(change, view); });
  policies::mutations::switched_on = bug::none;
  EXPECT_THAT(violation, testing::HasSubstr("a member has the store"));
}

#endif

} // namespace
} // namespace troupe::tools::chaos
