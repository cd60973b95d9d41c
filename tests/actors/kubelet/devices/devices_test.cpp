#include "actors/framework/base/error.hpp"
#include "actors/kubelet/devices/devices.hpp"
#include "actors/kubelet/devices/pod_resources.hpp"
#include "tests/support/devices/plugin.hpp"
#include "tests/support/problems.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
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
    manager = spawn_manager(sys, env, devices_config{.home = dir.string()});
    self->send(manager, watch_atom::value, caf::actor_cast<caf::actor>(self));
    (void)given("nobody"); // Its answer says that there is a directory for sockets.
  }
  void stop() {
    self->send_exit(manager, caf::exit_reason::user_shutdown);
    self->wait_for(manager);
    manager = nullptr;
  }
  /// Waits until the node is told of so many devices.
  bool offers(std::int64_t allocatable, std::int64_t capacity, const std::string& resource = thing) {
    for (bool done = false, late = false; !late;) {
      self->receive(
          [&](kubelet::device_capacity_atom, const policies::node::device_amounts& now) {
            auto found = now.find(resource);
            done = found != now.end() && found->second.allocatable == allocatable && found->second.capacity == capacity;
          },
          caf::after(10s) >> [&] { late = true; });
      if (done) return true;
    }
    return false;
  }
  static object_handle pod(const std::string& uid, int count, const std::string& resource = thing) {
    return api::object::make(
        {{"metadata", {{"uid", uid}}},
         {"spec",
          {{"containers",
            api::json::array{{{"name", "app"}, {"resources", {{"limits", {{resource, std::to_string(count)}}}}}}}}}}});
  }
  std::string allocate(const std::string& uid, int count, const std::vector<std::string>& living = {}) {
    std::string out;
    self->request(manager, 20s, make_atom::value, pod(uid, count), living, share(kubelet::pod_list(running)))
        .receive([] {}, [&](caf::error& e) { out = e.context().get_as<std::string>(0); });
    return out;
  }
  /// Allocates a device and starts the container. Any thread can call this.
  std::string run_pod(const std::string& uid, const std::string& resource) {
    const caf::scoped_actor caller(sys);
    std::string error;
    const auto on_error = [&](caf::error& e) { error = text_of(e); };
    caller
        ->request(manager, 20s, make_atom::value, pod(uid, 1, resource), std::vector<std::string>{"p1", "p2"},
                  share(kubelet::pod_list()))
        .receive([] {}, on_error);
    if (error.empty())
      caller->request(manager, 20s, start_atom::value, uid, std::string("app"))
          .receive([](const shared<kubelet::device_grant>&) {}, on_error);
    return error;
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

struct faulty_device_plugin : device_plugins, testing::WithParamInterface<std::string> {};

TEST_P(faulty_device_plugin, hangs_fails_and_restarts_without_delaying_another_plugin) {
  const std::string faulty = "example.com/faulty";
  std::promise<void> entered, released;
  const device_plugin::options healthy{faulty, dir, "", true, true};
  auto options = healthy;
  options.on_call = [&, hanging = GetParam()](const std::string& method) {
    if (method != hanging) return true;
    entered.set_value();
    released.get_future().wait_for(30s);
    return false;
  };
  const std::map<std::string, bool> one{{"a", true}};
  std::optional<device_plugin> plugin(std::in_place, options, one);
  EXPECT_EQ(plugin->join(), "");
  std::future<std::string> affected;
  if (GetParam() != "ListAndWatch" && GetParam() != "GetDevicePluginOptions") {
    ASSERT_TRUE(offers(1, 1, faulty));
    affected = std::async(std::launch::async, [&] { return run_pod("p1", faulty); });
  }
  ASSERT_EQ(entered.get_future().wait_for(20s), std::future_status::ready);

  device_plugin other({thing, dir, "", true, true}, one);
  EXPECT_EQ(other.join(), "");
  EXPECT_TRUE(offers(1, 1));
  EXPECT_EQ(run_pod("p2", thing), "");

  released.set_value();
  if (affected.valid()) {
    EXPECT_NE(affected.get().find("injected"), std::string::npos);
  }
  plugin.emplace(healthy, std::map<std::string, bool>{{"a", true}, {"b", false}});
  EXPECT_EQ(plugin->join(), "");
  ASSERT_TRUE(offers(1, 2, faulty));
  EXPECT_EQ(run_pod("p1", faulty), "");
}

INSTANTIATE_TEST_SUITE_P(at, faulty_device_plugin,
                         testing::Values("ListAndWatch", "GetDevicePluginOptions", "GetPreferredAllocation", "Allocate",
                                         "PreStartContainer"),
                         [](const auto& each) { return each.param; });

TEST_F(device_plugins, a_container_waits_for_a_plugin_that_must_prepare_its_devices) {
  {
    device_plugin plugin({thing, dir, "", false, true}, {{"a", true}});
    EXPECT_EQ(plugin.join(), "");
    ASSERT_TRUE(offers(1, 1));
    EXPECT_EQ(run_pod("p1", thing), "");
  }
  stop();
  start();
  EXPECT_NE(run_pod("p1", thing).find("has not registered"), std::string::npos);
}

TEST_F(device_plugins, a_plugin_from_the_registry_is_reported_with_its_topology) {
  const device_plugin plugin({thing, dir, "", true}, {{"a", true}, {"broken", false}, {"numa", true}});
  self->send(manager, offer_atom::value, plugin.socket(), true);
  ASSERT_TRUE(offers(2, 3));
  EXPECT_EQ(allocate("p1", 1), "");
  policies::devices::ledger ledger;
  self->request(manager, 20s, read_atom::value)
      .receive([&](const shared<policies::devices::ledger>& copy) { ledger = *copy; },
               [](caf::error& e) { ADD_FAILURE() << text_of(e); });
  EXPECT_EQ(report_allocatable(ledger).devices_size(), 2);

  const auto user = api::object::make(api::json::parse(R"({"metadata": {"name": "web", "uid": "p1"}, "spec": {
    "resourceClaims": [{"name": "gpu", "resourceClaimName": "shared"}],
    "initContainers": [{"name": "init"}, {"name": "sidecar", "restartPolicy": "Always"}],
    "containers": [{"name": "app", "resources": {"claims": [{"name": "gpu"}]}}]}})")
                                          .as_object());
  policies::dra::held_claim claim{"default", "shared", "c1", {"driver"}, {"p1"}, true};
  claim.devices.push_back({{}, {"example.com/gpu=0"}, "driver", "pool", "gpu-0"});
  const auto report = report_pod(*user, ledger, {{"c1", policies::dra::held_claim::read(claim.document())}});
  ASSERT_EQ(report.containers_size(), 2);
  EXPECT_EQ(report.containers(0).name(), "sidecar");
  EXPECT_EQ(report.containers(0).devices_size() + report.containers(0).claims_size(), 0);
  const auto& app = report.containers(1);
  EXPECT_EQ(app.devices().at(0).ids().at(0), "numa");
  EXPECT_EQ(app.devices().at(0).topology().nodes().at(0).id(), 1);
  EXPECT_EQ(app.claims().at(0).devices().at(0).name(), "gpu-0");
}

} // namespace
} // namespace troupe::actors::devices
