#include "actors/framework/base/error.hpp"
#include "actors/kubelet/devices/devices.hpp"
#include "tests/support/devices/plugin.hpp"
#include "tests/support/problems.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <filesystem>
#include <fstream>
#include <functional>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors::devices {
namespace {

using namespace std::chrono_literals;
using support::device_plugin;

const std::string thing = "example.com/thing";

/// The manager with plugins that are real but for their devices.
struct device_plugins : testing::Test {
  caf::actor_system_config cfg;
  caf::actor_system sys{cfg};
  caf::scoped_actor self{sys};
  std::filesystem::path dir = std::filesystem::temp_directory_path() / ("troupe-dp-" + std::to_string(::getpid()));
  manager_actor manager;
  kubelet::pod_list running;

  device_plugins() { start(); }
  ~device_plugins() override {
    stop();
    std::filesystem::remove_all(dir);
  }
  void start() {
    auto env = environment::production();
    manager = spawn_blocking(sys, *env, devices, env, devices_config{.home = dir.string()});
    self->send(manager, watch_atom::value, caf::actor_cast<caf::actor>(self));
    (void)given("nobody"); // Its answer says that there is a directory for sockets.
  }
  void stop() {
    self->send_exit(manager, caf::exit_reason::user_shutdown);
    self->wait_for(manager);
    manager = nullptr;
  }
  /// Waits until the node is told of so many devices.
  bool offers(std::int64_t allocatable, std::int64_t capacity) {
    for (bool done = false, late = false; !late;) {
      self->receive(
          [&](stats_atom, const policies::node::device_amounts& now) {
            auto found = now.find(thing);
            done = found != now.end() && found->second.allocatable == allocatable && found->second.capacity == capacity;
          },
          caf::after(10s) >> [&] { late = true; });
      if (done) return true;
    }
    return false;
  }
  static object_handle pod(const std::string& uid, int count) {
    return api::object::make(
        {{"metadata", {{"uid", uid}}},
         {"spec",
          {{"containers",
            api::json::array{{{"name", "app"}, {"resources", {{"limits", {{thing, std::to_string(count)}}}}}}}}}}});
  }
  std::string allocate(const std::string& uid, int count, const std::vector<std::string>& living = {}) {
    std::string out;
    self->request(manager, 20s, make_atom::value, pod(uid, count), living, share(kubelet::pod_list(running)))
        .receive([] {}, [&](caf::error& e) { out = e.context().get_as<std::string>(0); });
    return out;
  }
  kubelet::device_grant given(const std::string& uid) {
    kubelet::device_grant out;
    self->request(manager, 20s, start_atom::value, uid, std::string("app"))
        .receive([&](const shared<kubelet::device_grant>& g) { out = *g; },
                 [](caf::error& e) { ADD_FAILURE() << text_of(e); });
    return out;
  }
};

TEST_F(device_plugins, containers_get_what_the_plugin_says) {
  device_plugin plugin(
      {.resource = thing, .directory = dir.string(), .home = "", .prefers_last = true, .prepares = true},
      {{"a", true}, {"b", true}, {"c", false}});
  EXPECT_EQ(plugin.join(), "");
  ASSERT_TRUE(offers(2, 3));
  EXPECT_EQ(allocate("p1", 1), "");
  auto got = given("p1");
  ASSERT_EQ(got.devices.size(), 1u);
  EXPECT_EQ(got.devices[0].container_path, "/dev/b") << "the one that it prefers";
  EXPECT_EQ(got.env, (std::vector<std::pair<std::string, std::string>>{{"DEVICE_b", "yes"}}));
  EXPECT_EQ(got.annotations["devices.test/by"], thing);
  EXPECT_EQ(plugin.calls(), (std::vector<std::string>{"allocate b", "start b"}));
  EXPECT_EQ(allocate("p2", 2, {"p1"}),
            "requested number of devices unavailable for example.com/thing. Requested: 2, Available: 1");
  EXPECT_EQ(allocate("p2", 2), "") << "the other pod has ended";
  plugin.offer({{"a", false}, {"b", true}});
  EXPECT_TRUE(offers(1, 2));
}

TEST_F(device_plugins, a_restart_of_the_node_or_of_the_plugin_takes_nothing_away) {
  auto plugin =
      std::make_unique<device_plugin>(device_plugin::options{.resource = thing, .directory = dir.string(), .home = ""},
                                      std::map<std::string, bool>{{"a", true}});
  EXPECT_EQ(plugin->join(), "");
  ASSERT_TRUE(offers(1, 1));
  EXPECT_EQ(allocate("p1", 1), "");
  plugin.reset();
  EXPECT_TRUE(offers(0, 1));
  stop();
  start();
  EXPECT_TRUE(offers(0, 0));
  EXPECT_EQ(given("p1").devices.size(), 1u);
  device_plugin again({.resource = thing, .directory = dir.string(), .home = ""}, {{"a", true}});
  EXPECT_EQ(again.join(), "");
  ASSERT_TRUE(offers(1, 1));
  EXPECT_EQ(allocate("p2", 1, {"p1"}),
            "requested number of devices unavailable for example.com/thing. Requested: 1, Available: 0");
}

TEST_F(device_plugins, strange_plugins_are_refused_with_the_reason) {
  device_plugin plugin({.resource = thing, .directory = dir.string(), .home = ""}, {});
  EXPECT_EQ(plugin.join("v2"),
            "requested API version \"v2\" is not supported by kubelet. Supported version is \"v1beta1\"");
  device_plugin odd({.resource = "cpu", .directory = dir.string(), .home = ""}, {});
  EXPECT_EQ(odd.join(), "the ResourceName \"cpu\" is invalid");
}

TEST_F(device_plugins, a_damaged_checkpoint_gives_no_device_to_a_second_pod) {
  for (const std::string_view damaged :
       {"", "{}", R"({"given":[{"pod":"p1","container":"app","resource":"example.com/thing","devices":[1]}]})"}) {
    stop();
    std::ofstream(dir / "allocations.json") << damaged;
    start();
    EXPECT_TRUE(lists_problem(sys, "DeviceAllocationsLost"));
    device_plugin plugin({.resource = thing, .directory = dir.string(), .home = ""}, {{"a", true}, {"b", true}});
    EXPECT_EQ(plugin.join(), "");
    ASSERT_TRUE(offers(2, 2));
    running = {pod("p1", 1)};
    EXPECT_TRUE(allocate("p2", 1, {"p1"}).starts_with("no record of which example.com/thing devices")) << damaged;
    EXPECT_EQ(allocate("p1", 1), "") << "its sandbox is created again";
    EXPECT_EQ(allocate("p2", 1, {"p1"}), "");
  }
}

} // namespace
} // namespace troupe::actors::devices
