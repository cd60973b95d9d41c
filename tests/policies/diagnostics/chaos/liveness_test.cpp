#include "policies/diagnostics/chaos/faults.hpp"
#include "policies/diagnostics/chaos/liveness.hpp"
#include "policies/framework/health/problems/disk_unresponsive.hpp"
#include "policies/framework/health/problems/node_unreachable.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

error_or<scenario> with_lasting(const std::string& phase) {
  const auto input = R"({"name":"n","cluster":{"workers":2},"faults":{"lasting":)" + phase + "}}";
  return read_scenario(api::json::parse(input).as_object());
}

problem_list reported_by(const char* reporter, const health::problem_kind& kind, const char* subject) {
  problem_list out(1);
  out[0].node = reporter;
  out[0].reason = kind.reason;
  out[0].subject = subject;
  return out;
}

TEST(liveness, the_phase_is_validated_and_survives_a_round_trip) {
  for (const auto* invalid : {R"({"for":"20s"})", R"({"progress":"0s"})", R"({"kinds":{"split":1}})"})
    EXPECT_FALSE(with_lasting(invalid).has_value()) << invalid;
  const auto again = read_scenario(document_of(with_lasting(R"({"progress":"20s"})").value())).value();
  EXPECT_EQ(again.lasting.progress_ms, 20'000U);
  EXPECT_EQ(again.lasting.weights.size(), lasting_kinds().size());
}

TEST(liveness, faults_spare_a_majority_and_a_worker_and_prefer_leaders) {
  const auto spec = with_lasting("{}").value();
  const cluster_duties duties{initial_layout(spec.cluster, 1), {1, 2, 3}, {2}};
  std::ptrdiff_t on_leader = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const auto planned = plan_lasting_faults(spec, duties, seed);
    EXPECT_EQ(std::ranges::count_if(planned, [](const fault& each) { return each.node <= 3; }), 1);
    EXPECT_LE(planned.size(), 2U);
    on_leader += std::ranges::count(planned, std::uint64_t{2}, &fault::node);
  }
  EXPECT_GT(on_leader, 100);
}

TEST(liveness, progress_names_the_first_missing_step) {
  probe_progress probe;
  probe.pending_requests["a write"] = "503";
  probe.outdated_proxies.emplace_back("b");
  EXPECT_EQ(missing_progress(probe), "a write did not succeed (503)");
  probe.pending_requests.clear();
  EXPECT_EQ(missing_progress(probe), "the pod was not scheduled");
  probe.pod_node = "a";
  EXPECT_EQ(missing_progress(probe), "the pod is not running on a");
  probe.pod_runs = true;
  EXPECT_EQ(missing_progress(probe), "the Service has no endpoint in the proxy of b");
  probe.outdated_dns.swap(probe.outdated_proxies);
  EXPECT_EQ(missing_progress(probe), "the Service is not in the DNS of b");
  probe.outdated_dns.clear();
  EXPECT_EQ(missing_progress(probe), "");
}

TEST(liveness, a_report_needs_the_right_host_and_cause) {
  const fault hung{.what = fault_kind::hung_disk, .node = 1};
  EXPECT_EQ(missing_report(hung, reported_by("master2", health::disk_unresponsive, "nodes/master1"), {}), "");
  EXPECT_NE(missing_report(hung, reported_by("master1", health::disk_unresponsive, "nodes/master2"), {}), "");
  EXPECT_EQ(missing_report(hung, reported_by("master2", health::node_unreachable, "nodes/master1"), {}),
            "no problem DiskUnresponsive names master1");
}

TEST(liveness, only_a_host_with_a_broken_link_may_blame_a_healthy_one) {
  const auto seen = reported_by("master1", health::node_unreachable, "nodes/master2");
  const auto verdict_with = [&](fault_kind kind, std::uint64_t node) {
    return wrong_blame({fault{.what = kind, .node = node}}, seen, {});
  };
  EXPECT_EQ(verdict_with(fault_kind::crash, 2), "");
  EXPECT_EQ(verdict_with(fault_kind::cut, 1), "");
  EXPECT_NE(verdict_with(fault_kind::cut, 3), "");
  EXPECT_NE(verdict_with(fault_kind::hung_disk, 1), "");
  EXPECT_NE(wrong_blame({}, seen, {}), "");
}

TEST(liveness, a_new_term_is_a_failover_but_the_first_election_is_not) {
  leaderships first, second;
  first["store"] = {"a", 1};
  second["store"] = {"a", 2};
  EXPECT_EQ(failover_between({}, first), "");
  EXPECT_EQ(failover_between(first, first), "");
  EXPECT_NE(failover_between(first, second), "");
}

} // namespace
} // namespace troupe::policies::chaos
