#pragma once
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "tests/actors/kubelet/fake_cluster.hpp"
#include "tests/support/csi/driver.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <filesystem>
#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <unistd.h>

namespace troupe::actors::csi {

/// The plugin of a node in virtual time with an API that answers at once, and a driver behind real sockets.
struct csi_world : ::testing::Test {
  struct api_state {
    static inline const char* name = "api";
  };
  struct quiet_system : caf::actor_system_config {
    quiet_system() { set("scheduler.policy", caf::atom("testing")); }
  } cfg;
  caf::actor_system sys{cfg};
  caf::scheduler::test_coordinator& sched = dynamic_cast<caf::scheduler::test_coordinator&>(sys.scheduler());
  environment_ptr env = environment::simulated(1, sys, api::parse_time("2026-11-22T16:00:00Z").value());
  std::string home = (std::filesystem::temp_directory_path() / ("troupe-csi-" + std::to_string(::getpid()))).string();
  kubelet::testing::fake_cluster cluster;
  directory::directory_actor dir = sys.spawn(directory::directory);
  apiserver::apiserver_actor api = sys.spawn(
      [](stateful<api_state, apiserver::apiserver_actor::base>*,
         kubelet::testing::fake_cluster* c) -> apiserver::apiserver_actor::behavior_type {
        return {[c](call_atom, const shared<apiserver::call>& call) { return share(c->answer(*call)); }};
      },
      &cluster);
  struct recorder_state {
    static inline const char* name = "events";
  };
  std::vector<std::string> events;
  events::recorder_actor recorder = sys.spawn(
      [](stateful<recorder_state, events::recorder_actor::base>*,
         std::vector<std::string>* log) -> events::recorder_actor::behavior_type {
        return {[log](event_atom, const shared<events::report>& r) {
          log->push_back(r->what.reason + ": " + r->what.message);
        }};
      },
      &events);
  drivers_actor plugin;
  /// Runs on the driver's thread. The test's thread is blocked in the call, so this function may run the other actors.
  std::function<int(const std::string&)> on_call = [](const std::string&) { return 0; };
  std::unique_ptr<support::csi_driver> driver;

  csi_world() {
    std::filesystem::create_directories(home + "/driver");
    actors::notify(dir, offer_atom::value, std::string("apiserver"), caf::actor_cast<caf::strong_actor_ptr>(api));
    cluster.put("nodes", {{"metadata", {{"name", "n1"}, {"uid", "u1"}}}});
    begin_driver();
    begin();
  }
  ~csi_world() override {
    end();
    caf::anon_send_exit(api, caf::exit_reason::kill);
    caf::anon_send_exit(dir, caf::exit_reason::kill);
    caf::anon_send_exit(recorder, caf::exit_reason::kill);
    run();
    sched.clock().cancel_all();
    driver.reset();
    std::filesystem::remove_all(home);
  }
  void begin_driver() {
    driver = std::make_unique<support::csi_driver>(
        support::csi_driver::options{.name = "test.csi",
                                     .home = home + "/driver",
                                     .registry = home + "/plugins_registry",
                                     .mounts = false,
                                     .volumes_max = 7,
                                     .topology = {{"zone.test", "one"}},
                                     .on_call = [this](const std::string& verb) { return on_call(verb); }});
  }
  void begin() {
    plugin = sys.spawn(drivers, env, dir, drivers_config{.node = "n1", .home = home, .recorder = recorder});
    advance(1);
  }
  void end() {
    caf::anon_send_exit(plugin, caf::exit_reason::kill);
    run();
  }
  void run() {
    while (sched.try_run_once()) {
    }
  }
  void advance(int seconds) {
    run();
    for (int i = 0; i < 10 * seconds; ++i) {
      sched.advance_time(std::chrono::milliseconds(100));
      run();
    }
  }
  /// What a CSIDriver object says.
  void describe_driver(std::string_view spec) {
    cluster.put("csidrivers", {{"metadata", {{"name", "test.csi"}}}, {"spec", api::json::parse(spec)}});
  }
  static shared<kubelet::volume_use> use_of(std::string_view home, const std::string& pod, std::string_view volume_spec,
                                            bool claimed = true) {
    kubelet::volume_use use;
    use.what.name = "data";
    use.what.volume = api::object::make({{"metadata", {{"name", "v"}}}, {"spec", api::json::parse(volume_spec)}});
    if (claimed) use.what.claim = api::object::make({{"metadata", {{"name", "c"}, {"namespace", "default"}}}});
    use.pod = api::object::make({{"metadata", {{"name", "web"}, {"namespace", "default"}, {"uid", pod}}}});
    use.directory = std::string(home) + "/pods/" + pod;
    return share(std::move(use));
  }
  shared<kubelet::volume_use> use(const std::string& pod) const {
    return use_of(home, pod, R"({"csi":{"driver":"test.csi","volumeHandle":"vol-1"}})");
  }
  /// What is answered: the path, "" for no more than success, or "error: …".
  template <class... Ts> std::string ask(int seconds, Ts... xs) {
    caf::scoped_actor self{sys};
    auto answer = self->request(plugin, std::chrono::minutes(60), std::move(xs)...);
    advance(seconds);
    std::string out;
    auto failed = [&](caf::error& e) { out = "error: " + e.context().template get_as<std::string>(0); };
    if constexpr (std::is_same_v<std::tuple_element_t<0, std::tuple<Ts...>>, kubelet::publish_atom>)
      answer.receive([&](const std::string& path) { out = path; }, failed);
    else
      answer.receive([] {}, failed);
    return out;
  }
  std::string prepare(const shared<kubelet::volume_use>& u, int seconds = 1) {
    return ask(seconds, kubelet::prepare_atom::value, u);
  }
  std::string publish(const shared<kubelet::volume_use>& u) { return ask(1, kubelet::publish_atom::value, u); }
  std::string release(const std::string& pod) { return ask(1, kubelet::unpublish_atom::value, home + "/pods/" + pod); }
  std::string in_use() {
    auto* list = api::find(cluster.objects.at("nodes/n1")->status(), {"volumesInUse"});
    return list ? api::json::serialize(*list) : "none";
  }
};

} // namespace troupe::actors::csi
