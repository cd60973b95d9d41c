#include "tests/actors/kubelet/world.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

constexpr std::uint64_t mebi = 1 << 20;

struct eviction_manager_test : world {
  policies::metrics::machine_usage machine;

  eviction_manager_test() {
    machine.memory_capacity = 4096 * mebi;
    machine.disk = {.capacity_bytes = 1000 * mebi, .available_bytes = 500 * mebi, .inodes = 100, .inodes_free = 50};
    config.eviction.machine = [this] { return machine; };
    config.eviction.thresholds = *policies::node::parse_thresholds("memory.available<100Mi,nodefs.available<10%");
  }
  std::string node_condition(const std::string& type) const {
    for (auto& c : *api::array_at(cluster.objects.at("nodes/n1")->status(), {"conditions"}))
      if (api::string_at(c, {"type"}) == type) return std::string(api::string_at(c, {"status"}));
    return "";
  }
};

TEST_F(eviction_manager_test, without_memory_the_greediest_pod_goes_and_no_more_of_its_kind_come) {
  start();
  create_pod("{}", "small");
  create_pod("{}", "large");
  rt.memory = {{"small", 10 * mebi}, {"large", 3000 * mebi}};
  advance(25s);
  EXPECT_EQ(phase("large"), "Running");
  machine.now.working_set_bytes = 4030 * mebi;
  advance(10s);
  EXPECT_EQ(node_condition("MemoryPressure"), "True");
  EXPECT_EQ(phase("large"), "Failed");
  EXPECT_EQ(api::string_at(pod("large")->status(), {"reason"}), "Evicted");
  EXPECT_THAT(std::string(api::string_at(pod("large")->status(), {"message"})),
              HasSubstr("The node was low on resource: memory. Threshold quantity: 100Mi, available: 66Mi. "));
  EXPECT_EQ(phase("small"), "Running") << "one at a time";
  machine.now.working_set_bytes = 1000 * mebi;
  advance(20s);
  EXPECT_EQ(phase("small"), "Running");
  create_pod("{}", "late");
  advance(2s);
  EXPECT_EQ(phase("late"), "Failed");
  EXPECT_TRUE(saw_event("Evicted: The node had condition: [MemoryPressure]. "));
  advance(5min);
  EXPECT_EQ(node_condition("MemoryPressure"), "False");
  create_pod("{}", "later");
  advance(2s);
  EXPECT_EQ(phase("later"), "Running");
}

TEST_F(eviction_manager_test, a_disk_that_fills_at_once_loses_old_images_but_not_pinned_or_new_ones) {
  config.eviction.pinned_images = [] { return std::set<std::string>{"imported"}; };
  start();
  rt.images = {"imported", "old"};
  advance(3min);
  rt.images.insert("new");
  machine.disk.available_bytes = 50 * mebi;
  advance(10s);
  EXPECT_EQ(rt.images, (std::set<std::string>{"imported", "new"}));
}

TEST_F(eviction_manager_test, an_impaired_disk_causes_disk_pressure_at_once_but_no_eviction) {
  start();
  create_pod("{}", "kept");
  impairment_flag busy(env->fitness(), impairment::disk_stalled);
  busy.set(true); // This alone causes no pressure.
  for (const auto fault : {impairment::disk_hung, impairment::disk_full}) {
    impairment_flag flag(env->fitness(), fault);
    flag.set(true);
    advance(1s);
    EXPECT_EQ(node_condition("DiskPressure"), "True");
    advance(3min);
    EXPECT_EQ(node_condition("Ready"), "True");
    EXPECT_EQ(phase("kept"), "Running");
    flag.set(false);
    advance(1s);
    EXPECT_EQ(node_condition("DiskPressure"), "False");
  }
}

TEST_F(eviction_manager_test, pods_near_their_common_limit_cause_memory_pressure) {
  machine.pods_memory_limit = 500 * mebi;
  start();
  advance(10s);
  EXPECT_EQ(node_condition("MemoryPressure"), "False");
  machine.pods_working_set = 499 * mebi;
  advance(10s);
  EXPECT_EQ(node_condition("MemoryPressure"), "True");
}

TEST_F(eviction_manager_test, a_full_disk_costs_unused_images_before_pods) {
  rt.images = {"busybox", "unused"};
  start();
  create_pod();
  machine.disk.available_bytes = 140 * mebi; // Above the share from which images go.
  advance(3min);
  EXPECT_EQ(rt.images, std::set<std::string>{"busybox"});
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(node_condition("DiskPressure"), "False");
  machine.disk.available_bytes = 50 * mebi;
  advance(10s);
  EXPECT_EQ(node_condition("DiskPressure"), "True");
  EXPECT_TRUE(saw_event("EvictionThresholdMet: Attempting to reclaim ephemeral-storage: nodefs.available is 50Mi, and "
                        "--eviction-hard requires 100Mi"));
  EXPECT_EQ(phase(), "Running") << "first it looks for images";
  advance(10s);
  EXPECT_EQ(phase(), "Failed");
}

TEST_F(eviction_manager_test, image_volumes_and_images_that_the_runtime_has_pinned_are_kept) {
  rt.images = {"busybox", "pause", "reg.test/model:1", "unused"};
  rt.pinned_images = {"pause"};
  start();
  create_pod_with_mounts(R"({"volumes":[{"name":"m","image":{"reference":"reg.test/model:1"}}]})");
  machine.disk.available_bytes = 140 * mebi;
  advance(3min);
  EXPECT_EQ(rt.images, (std::set<std::string>{"busybox", "pause", "reg.test/model:1"}));
}

TEST_F(eviction_manager_test, images_are_collected_for_as_long_as_the_disk_is_full) {
  start();
  advance(10s);
  rt.images = {"new"};
  machine.disk.available_bytes = 50 * mebi;
  advance(3min);
  EXPECT_TRUE(rt.images.empty());
}

TEST_F(eviction_manager_test, the_next_eviction_waits_up_to_30_seconds_for_the_previous_victim) {
  start();
  create_pod("{}", "small");
  create_pod("{}", "large");
  rt.memory = {{"small", 10 * mebi}, {"large", 3000 * mebi}};
  machine.now.working_set_bytes = 4030 * mebi;
  cluster.fail_next = 1'000'000; // The victim stays active, because its status cannot be written.
  const auto running = [&] {
    return std::ranges::count(rt.containers, runtime::container_state::running,
                              [](const auto& each) { return each.second.state; });
  };
  advance(35s);
  EXPECT_EQ(running(), 1);
  advance(20s);
  EXPECT_EQ(running(), 0);
}

} // namespace
} // namespace troupe::actors::kubelet::testing
