#include "policies/diagnostics/doctor/cluster_checks.hpp"
#include "tests/policies/diagnostics/doctor/verdicts.hpp"

namespace troupe::policies::doctor {
namespace {

using namespace std::chrono_literals;

TEST(doctor_cluster, distinguishes_lost_volumes_from_unchecked_ones) {
  const auto nodes = api::json::parse(R"([{"metadata":{"name":"real"}},
    {"metadata":{"name":"hollow","labels":{"troupe.dev/hollow":"true"}}}])");
  const auto check = [&](const char* items) {
    return verdicts(check_volumes(api::json::parse(items).as_array(), nodes.as_array()));
  };
  EXPECT_EQ(check(R"([{"node":"real"},{"node":"hollow","error":"no data"}])"), "volumes=passed");
  EXPECT_EQ(check(R"([{"node":"real","missing":true}])"), "volumes=failed");
  EXPECT_EQ(check(R"([{"node":"real","error":"a"},{"node":"real","error":"b"},{"node":"real","error":"a"}])"),
            "volumes=skipped volumes=skipped");
  EXPECT_EQ(check(R"([{"node":"removed","error":"not connected"}])"), "volumes=failed");
  EXPECT_EQ(check(R"([{"node":"real","error":"not connected"}])"), "volumes=skipped");
}

TEST(doctor_cluster, warns_of_the_problems_that_no_other_check_lists) {
  const auto check = [](const std::string& problems) {
    return verdicts(check_workloads(api::json::parse(R"({"problems": [)" + problems + "]}").as_object()));
  };
  EXPECT_EQ(check(R"({"object": "node/a"}, {"object": "pods/a", "evidence": {"source": "the health report of a"}})"),
            "workloads=passed");
  EXPECT_EQ(check(R"({"object": "pod/a", "namespace": "shop"})"), "workloads=warning");
}

TEST(doctor_cluster, checks_links_leaders_and_sync_times) {
  const auto check = [](const std::string& nodes) {
    return verdicts(check_store(api::json::parse(R"({"nodes": [)" + nodes + "]}").as_object()));
  };
  EXPECT_EQ(check(R"({"node": 1, "name": "a", "shards": [{"shard": 1, "leader": 1, "leading": true,
                      "members": [{"id": 1, "alive": true}, {"id": 2}]}]}, {"node": 2, "name": "b"})"),
            "links=passed store=failed");
  EXPECT_EQ(check(R"({"node": 1, "name": "a", "shards": [{"leader": 1, "syncs": {"count": 9, "p99Ns": 1000000}}]},
                     {"node": 2, "name": "worker", "error": "it has no store"})"),
            "links=passed store=passed disk-latency=passed");
  EXPECT_EQ(check(R"({"node": 1, "name": "a", "shards": [{"leader": 0, "syncs": {"count": 9, "p99Ns": 90000000}}]},
                     {"node": 2, "name": "b", "error": "timeout"})"),
            "links=failed store=failed disk-latency=warning");
  EXPECT_EQ(check(R"({"node": 1, "name": "a", "shards": [{"leader": 1, "failed": true}]})"),
            "links=passed store=failed");
  EXPECT_EQ(check(R"({"node": 1, "name": "a", "error": "it has no store"})"), "links=passed store=failed");
}

TEST(doctor_cluster, a_node_must_be_ready_and_have_no_other_true_condition) {
  const auto check = [](const std::string& conditions) {
    return verdicts(check_conditions({api::json::parse(R"({"status": {"conditions": [)" + conditions + "]}}")}));
  };
  const std::string ready = R"({"type": "Ready", "status": "True"},)";
  EXPECT_EQ(check(ready + R"({"type": "DiskPressure", "status": "False"})"), "nodes=passed");
  EXPECT_EQ(check(ready + R"({"type": "CertificateExpiring", "status": "True"})"), "nodes=warning");
  EXPECT_EQ(check(ready + R"({"type": "ClusterDNSUnavailable", "status": "True"})"), "nodes=failed");
  EXPECT_EQ(check(R"({"type": "Ready", "status": "Unknown"})"), "nodes=failed");
  EXPECT_EQ(check(""), "nodes=failed");
}

TEST(doctor_cluster, mixed_versions_are_a_warning) {
  const api::json::object old{{"program", "0.1.0"}}, next{{"program", "0.2.0"}};
  EXPECT_EQ(verdicts(check_versions({old, old})), "versions=passed");
  EXPECT_EQ(verdicts(check_versions({old, next})), "versions=warning");
}

TEST(doctor_cluster, clocks_are_compared_with_each_other) {
  const api::time_point start(1000h);
  // The host that runs the command is an hour behind the cluster.
  const auto reading = [&](const char* node, api::duration skew) {
    return clock_reading{node, start, start + 2s, start + 1h + skew};
  };
  EXPECT_EQ(verdicts(check_clocks({reading("a", 0s), reading("b", 4s)})), "clocks=passed");
  const auto skewed = check_clocks({reading("a", 0s), reading("b", -30s), reading("c", 10min)});
  ASSERT_EQ(verdicts(skewed), "clocks=warning clocks=failed");
  EXPECT_EQ(skewed[0].message, "The clock of b is 30s behind that of a");
  EXPECT_EQ(verdicts(check_clocks({reading("a", 0s), {"b", start, start}, {"c", start, start + 9s, start}})),
            "clocks=skipped clocks=skipped");
}

} // namespace
} // namespace troupe::policies::doctor
