#include "policies/kubelet/node/eviction.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::node {
namespace {

using std::chrono::minutes;
using ::testing::HasSubstr;

metrics::machine_usage roomy() {
  metrics::machine_usage m;
  m.memory_capacity = std::uint64_t{8} << 30;
  m.disk = {.capacity_bytes = std::uint64_t{100} << 30,
            .available_bytes = std::uint64_t{50} << 30,
            .inodes = 1000,
            .inodes_free = 900};
  return m;
}

api::object_ptr sized(std::string_view name, std::int64_t priority, std::string_view memory = "") {
  auto requests =
      memory.empty() ? std::string() : fmt::format(R"(,"resources":{{"requests":{{"memory":"{}"}}}})", memory);
  return api::object::parse(
      fmt::format(R"({{"metadata":{{"name":"{}","namespace":"d","uid":"{}"}},"spec":{{"priority":{},
                     "containers":[{{"name":"c"{}}}]}}}})",
                  name, name, priority, requests));
}

constexpr std::int64_t mebi = 1 << 20;

TEST(pressure, thresholds_are_written_as_for_a_kubelet) {
  auto all = parse_thresholds("nodefs.available<5%,memory.available<100Mi");
  ASSERT_TRUE(all);
  ASSERT_EQ(all->size(), 2u);
  EXPECT_EQ((*all)[0].what, signal::memory) << "memory is dealt with first";
  EXPECT_TRUE(parse_thresholds("none")->empty());
  for (auto [text, why] : {std::pair{"memory.available", "has no \"<\""},
                           {"cpu.available<1", "is not one of"},
                           {"memory.available<5 %", "is not a percentage"},
                           {"nodefs.available<101%", "is not a percentage"},
                           {"memory.available<lots", "is not a quantity"},
                           {"memory.available<100Mi,", ""}}) {
    auto read = parse_thresholds(text);
    if (*why == 0)
      EXPECT_TRUE(read) << text;
    else
      EXPECT_THAT(read ? "" : read.error().message(), HasSubstr(why)) << text;
  }
}

TEST(pressure, what_is_short_is_said_with_its_threshold) {
  auto thresholds =
      *parse_thresholds("memory.available<100Mi,nodefs.available<5%,nodefs.inodesFree<5%,pid.available<10");
  auto machine = roomy();
  EXPECT_TRUE(shortages(thresholds, machine).empty()) << "nobody says how many processes there may be";
  machine.now.working_set_bytes = machine.memory_capacity - 60 * mebi;
  machine.disk.available_bytes = std::uint64_t{4} << 30;
  auto found = shortages(thresholds, machine);
  ASSERT_EQ(found.size(), 2u);
  EXPECT_EQ(found[0].threshold, "100Mi");
  EXPECT_EQ(found[0].available, "60Mi");
  EXPECT_EQ(found[1].threshold, "5Gi");
  EXPECT_EQ(found[1].available, "4Gi");
}

TEST(pressure, a_condition_outlives_its_cause_by_minutes) {
  const api::time_point start{minutes(100)};
  node_pressure p;
  p.see({{signal::inodes, "50", "3"}}, start);
  EXPECT_TRUE(p.disk());
  EXPECT_FALSE(p.memory());
  p.see({}, start + minutes(4));
  EXPECT_TRUE(p.disk());
  p.see({}, start + minutes(5));
  EXPECT_FALSE(p.disk());
}

TEST(pressure, new_pods_are_refused_by_what_they_would_take) {
  node_pressure p;
  EXPECT_FALSE(p.refuse(*sized("any", 0)));
  p.see({{signal::memory, "100Mi", "60Mi"}}, api::time_point{minutes(1)});
  auto refused = p.refuse(*sized("best-effort", 0));
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused.value().reason, "Evicted");
  EXPECT_EQ(refused.value().message, "The node had condition: [MemoryPressure]. ");
  EXPECT_FALSE(p.refuse(*sized("burstable", 0, "10Mi")));
  EXPECT_FALSE(p.refuse(*api::object::parse(
      R"({"metadata":{"name":"p"},"spec":{"containers":[{"name":"c"}],"tolerations":[
          {"key":"node.kubernetes.io/memory-pressure","operator":"Exists","effect":"NoSchedule"}]}})")));
  p.see({{signal::disk, "5Gi", "1Gi"}}, api::time_point{minutes(1)});
  EXPECT_TRUE(p.refuse(*sized("burstable", 0, "10Mi")));
  EXPECT_FALSE(p.refuse(*sized("critical", 2'000'000'000)));
}

TEST(pressure, who_uses_more_than_requested_goes_then_the_least_important_then_the_largest) {
  auto use = [](api::object_ptr pod, std::int64_t bytes) { return pod_use{std::move(pod), {{"c", bytes * mebi}}, 0}; };
  const shortage memory{signal::memory, "100Mi", "60Mi"};
  auto name = [&](std::vector<pod_use> pods) {
    auto found = choose_victim(memory, std::move(pods));
    return found ? std::string(found->pod->name()) : std::string();
  };
  auto honest = use(sized("honest", 0, "900Mi"), 800), greedy = use(sized("greedy", 100, "10Mi"), 50);
  auto larger = use(sized("larger", 100, "10Mi"), 90), critical = use(sized("critical", 2'000'001'000), 5000);
  EXPECT_EQ(name({honest, greedy}), "greedy");
  EXPECT_EQ(name({honest, greedy, larger}), "larger");
  EXPECT_EQ(name({honest, critical}), "honest");
  EXPECT_EQ(name({critical}), "");
  EXPECT_EQ(choose_victim(memory, {greedy}).value().message,
            "The node was low on resource: memory. Threshold quantity: 100Mi, available: 60Mi. "
            "Container c was using 50Mi, request is 10Mi, has larger consumption of memory. ");
}

TEST(pressure, a_percentage_may_have_a_fraction_and_100_disables_the_threshold) {
  EXPECT_EQ(parse_thresholds("nodefs.available<7.5%").value().at(0).of(1000), 75);
  EXPECT_TRUE(parse_thresholds("nodefs.available<100%").value().empty());
  EXPECT_FALSE(parse_thresholds("nodefs.available<nan%"));
}

TEST(pressure, a_pod_level_request_protects_from_eviction) {
  const auto within = api::object::parse(R"({"spec":{"resources":{"requests":{"memory":"1Gi"}}}})");
  const auto found = choose_victim({signal::memory, "", ""}, {{within, {}, 900 * mebi}, {sized("above", 0), {}, mebi}});
  EXPECT_EQ(found.value().pod->name(), "above");
}

} // namespace
} // namespace troupe::policies::node
