#include "policies/diagnostics/inspector/load_report.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

constexpr std::uint64_t load_second = 1'000'000'000;

node_result<load_report> transmitted(std::uint64_t id, const load_report& report) {
  return {.node = id,
          .name = "host" + std::to_string(id),
          .report = api::decode_document<load_report>(api::encode_document(report))};
}

TEST(load_report, adds_up_the_rates_of_a_client_over_all_servers) {
  const client_load greedy{"greedy", {400, load_second}, 100, {{"get", "pods", {1, 0}}, {"list", "secrets", {399, 0}}}};
  const client_load quiet{"quiet", {20, 0}, 0, {}};
  const client_load stranger{"", {160, 0}, 160, {{"get", "/a\nb", {160, 0}}}};
  EXPECT_EQ(
      api_clients_text({transmitted(1, {.requests = {10 * load_second, {400, load_second}, {greedy}}}),
                        transmitted(2, {.requests = {20 * load_second, {800, load_second}, {greedy, stranger, quiet}}}),
                        transmitted(3, {})},
                       5),
      "\nLast 15-30s: 80.0 API requests/s. SHARE is of their number, TIME of their duration.\n"
      "API CLIENT         REQ/S  SHARE  TIME  FAILED  MOSTLY\n"
      "greedy             60.0   75%    100%  25%     list secrets\n"
      "(unauthenticated)  8.0    10%    0%    100%    get /a b\n");
  EXPECT_EQ(api_clients_text({transmitted(3, {})}, 5), "");
}

TEST(load_report, names_pressure_slow_steps_limits_and_unchecked_nodes) {
  load_report busy{.cpu = {{{"pods/a/hot", "container c, limit 50m", 90}}, 0, "pods/a/miner", 1800},
                   .pressure = host_pressure{.cpu = 60, .memory = 9}};
  busy.pods = {{{{"pods/a/web", "postStart hook", "container c"}, 12 * load_second, true}}, 2};
  EXPECT_EQ(workload_findings_text({transmitted(1, busy), transmitted(2, {}), {.name = "old", .error = "too old"}}),
            "PRESSURE on host1: processes waited for CPU in 60% of the last 10s; the busiest is pod a/miner with 1.8 "
            "cores\n"
            "SLOW postStart hook of pod a/web on host1: unfinished after 12s; container c\n"
            "THROTTLED pod a/hot on host1: at its CPU limit in 90% of recent periods; container c, limit 50m\n"
            "... and 2 more\n"
            "Not checked on old: clients, pods and pressure (too old)\n"
            "Not checked on host2: pressure (the kernel has no /proc/pressure)\n");
  EXPECT_EQ(workload_findings_text({transmitted(1, {.pressure = host_pressure()})}), "");
}

TEST(load_report, a_worker_is_blamed_only_if_no_step_of_a_pod_explains_its_time) {
  const auto is_blamed = [](std::string_view step, std::uint64_t seconds, std::uint64_t node, const char* name) {
    const actor_row row{.node = node, .actor = {.name = name, .running_ns = 15 * load_second}};
    const pod_delay delay{{"pods/a/web", std::string(step), ""}, seconds * load_second, true};
    return !without_waiting_actors({row}, {transmitted(1, {.pods = {{delay}}})}).empty();
  };
  EXPECT_FALSE(is_blamed(pod_steps::pull, 15, 1, "runtime_worker"));
  EXPECT_TRUE(is_blamed(pod_steps::pull, 2, 1, "runtime_worker"));
  EXPECT_TRUE(is_blamed(pod_steps::pull, 15, 2, "runtime_worker"));
  EXPECT_TRUE(is_blamed(pod_steps::pull, 15, 1, "disk"));
  EXPECT_TRUE(is_blamed(pod_steps::readiness, 15, 1, "runtime_worker"));
}

} // namespace
} // namespace troupe::policies::inspection
