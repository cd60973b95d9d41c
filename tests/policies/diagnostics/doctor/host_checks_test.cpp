#include "policies/diagnostics/doctor/host_checks.hpp"
#include "tests/policies/diagnostics/doctor/verdicts.hpp"

namespace troupe::policies::doctor {
namespace {

using namespace std::chrono_literals;

TEST(doctor_host, a_module_can_be_loaded_installed_or_built_in) {
  kernel_facts kernel{"6.1.0", true};
  for (const auto& [release, result] : {std::pair{"5.4.0", "failed"}, {"4.19.1", "failed"}, {"5.10", "passed"}}) {
    kernel.release = release;
    EXPECT_EQ(verdicts(check_kernel(kernel)), std::string("kernel=") + result) << release;
  }
  kernel.missing = {{"nft_numgen", "Services", "No such file"}, {"vxlan", "subnets", "Not supported", false}};
  EXPECT_EQ(verdicts(check_kernel(kernel)), "kernel=failed kernel=warning");
  EXPECT_EQ(check_kernel(kernel)[0].message, "The module nft_numgen, which is needed for Services, is missing");
  EXPECT_EQ(verdicts(check_kernel({"6.1.0", false})), "kernel=skipped");
}

TEST(doctor_host, pods_need_three_cgroup_controllers) {
  EXPECT_EQ(verdicts(check_cgroups(true, {"cpu", "memory", "pids"})), "cgroups=passed");
  EXPECT_EQ(verdicts(check_cgroups(true, {"cpuset", "pids"})), "cgroups=failed cgroups=failed");
}

TEST(doctor_host, a_used_port_fails_only_if_the_node_has_no_alternative) {
  EXPECT_EQ(verdicts(check_ports({{"1/TCP", true, true, ""}})), "ports=passed");
  EXPECT_EQ(verdicts(check_ports({{"1/TCP", false, true, ""}, {"2/UDP", false, false, ""}})),
            "ports=failed ports=warning");
}

TEST(doctor_host, reports_overlaps_and_a_low_mtu) {
  EXPECT_EQ(verdicts(check_network({"10.0.0.1", 1280, {}})), "routes=passed mtu=passed");
  EXPECT_EQ(verdicts(check_network({"10.0.0.1", 1279, {"a overlaps b"}})), "routes=warning mtu=warning");
  EXPECT_EQ(verdicts(check_network({"", 1500, {}})), "routes=warning");
}

TEST(doctor_host, a_disk_needs_space_and_tolerates_one_slow_sync_in_a_hundred) {
  disk_facts disk{"/d", 10ULL << 30, 100ULL << 30, std::vector<api::duration>(100, 1ms), ""};
  disk.syncs[0] = 1s;
  EXPECT_EQ(verdicts(check_disk(disk)), "disk-space=passed disk-latency=passed");
  disk.syncs[1] = 1s;
  disk.free_bytes = 1 << 30;
  EXPECT_EQ(verdicts(check_disk(disk)), "disk-space=warning disk-latency=warning");
  disk.syncs.clear();
  disk.free_bytes = 1 << 20;
  EXPECT_EQ(verdicts(check_disk(disk)), "disk-space=failed disk-latency=skipped");
  disk.is_hung = true;
  EXPECT_EQ(verdicts(check_disk(disk)), "disk-space=failed disk-latency=failed");
  EXPECT_EQ(verdicts(check_disk({})), "disk-space=skipped disk-latency=skipped");
}

TEST(doctor_host, an_unknown_clock_state_is_skipped) {
  EXPECT_EQ(verdicts(check_time_sync(true)), "time-sync=passed");
  EXPECT_EQ(verdicts(check_time_sync(false)), "time-sync=warning");
  EXPECT_EQ(verdicts(check_time_sync(std::nullopt)), "time-sync=skipped");
}

TEST(doctor_host, a_certificate_must_be_valid_for_ninety_more_days) {
  const api::time_point issued(std::chrono::days(1000));
  const std::vector<certificate_period> node{{"node", issued, issued + std::chrono::days(365)}};
  for (const auto& [age, result] : {std::pair{-1, "failed"}, {274, "passed"}, {276, "warning"}, {366, "failed"}})
    EXPECT_EQ(verdicts(check_certificates(node, issued + std::chrono::days(age))),
              std::string("certificates=") + result);
  EXPECT_EQ(verdicts(check_certificates({{.name = "ca", .error = "denied"}}, issued)), "certificates=skipped");
}

} // namespace
} // namespace troupe::policies::doctor
