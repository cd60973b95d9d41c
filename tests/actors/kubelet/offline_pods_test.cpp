#include "actors/framework/base/send.hpp"
#include "actors/kubelet/offline/offline_state.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "tests/actors/kubelet/world.hpp"

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

constexpr auto tolerant = R"({"tolerations":[{"operator":"Exists"}]})";

struct stub_state {
  static inline const char* name = "stub";
};

caf::behavior checkpoint_store(stateful<stub_state>*, api::object_table* saved) {
  return {[saved](watch_atom, const caf::actor& kubelet) {
            actors::notify(kubelet, changed_atom::value,
                           share(informer::update{policies::offline::checkpoints_type, true, 0, {}, *saved}));
          },
          [saved](write_atom, const object_handle& checkpoint) { saved->put(checkpoint); }};
}

caf::behavior silent_informer(stateful<stub_state>*) {
  return {[](watch_atom, const caf::actor&, const std::string&) {}};
}

struct offline_pods_test : world {
  offline_pods_test() {
    actors.push_back(sys.spawn(checkpoint_store, &checkpoints));
    offer(roles::checkpoint_store.name(), actors.back());
    actors.push_back(silent);
  }
  void offer(const std::string& role, const caf::actor& provider) {
    actors::notify(dir, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(provider));
    run();
  }
  /// Remembers the pods as the state file would, and makes every API call fail.
  void disconnect() {
    advance(2s);
    for (const auto& [key, object] : cluster.objects)
      if (key.starts_with("pods/")) saved_pods.push_back({{}, object});
    cluster.fail_next = 1'000'000;
    cluster.watchers[0].clear();
    offer("informer/pods", silent);
  }
  void restart() {
    kill_agent();
    start();
    actors::notify(agent, changed_atom::value,
                   share(informer::update{{"", "pods"}, true, informer::restored_revision, saved_pods}));
    advance(2s);
  }
  void reboot() {
    kill_agent();
    rt.sandboxes.clear();
    rt.containers.clear();
    restart();
  }
  void reconnect() {
    cluster.fail_next = 0;
    offer("informer/pods", actors[1]);
    advance(15s);
  }
  [[nodiscard]] std::string running() const {
    std::set<std::string> names;
    for (const auto& [id, container] : rt.containers)
      if (container.state == runtime::container_state::running)
        names.insert(rt.sandboxes.at(container.sandbox).config.name);
    std::string out;
    for (const auto& name : names)
      out += name + " ";
    return out;
  }
  [[nodiscard]] std::int64_t restarts(const std::string& name = "web") const {
    return api::int_at(status_of("app", name), {"restartCount"});
  }

  api::object_table checkpoints;
  std::vector<informer::change> saved_pods;
  caf::actor silent = sys.spawn(silent_informer);
};

TEST_F(offline_pods_test, running_pods_are_supervised_and_not_restarted_by_the_reconnection) {
  start();
  create_pod();
  disconnect();
  restart();
  rt.end(*rt.find("app"), 1);
  advance(15s);
  EXPECT_EQ(running(), "web ");
  const auto container = rt.find("app")->id;
  reconnect();
  EXPECT_EQ(rt.find("app")->id, container);
  EXPECT_EQ(restarts(), 1);
  EXPECT_EQ(condition("Ready"), "True");
}

TEST_F(offline_pods_test, only_the_live_list_decides_which_pods_are_orphans) {
  start();
  create_pod("{}", "deleted");
  create_pod("{}", "unsaved");
  create_pod("{}", "unsaved-deleted");
  disconnect();
  saved_pods.resize(1);
  restart();
  EXPECT_EQ(running(), "deleted unsaved unsaved-deleted ");
  cluster.remove("pods", {"default", "deleted"});
  cluster.remove("pods", {"default", "unsaved-deleted"});
  reconnect();
  EXPECT_EQ(running(), "unsaved ");
  EXPECT_EQ(restarts("unsaved"), 0);
}

TEST_F(offline_pods_test, after_a_reboot_pods_that_may_have_been_rescheduled_wait) {
  start();
  create_pod(tolerant, "daemon");
  create_pod();
  disconnect();
  reboot();
  reboot();
  EXPECT_EQ(running(), "daemon ");
  EXPECT_FALSE(checkpoints.find({"", "u-web"})->status().contains("podIP"));
  reconnect();
  EXPECT_EQ(running(), "daemon web ");
  EXPECT_EQ(restarts("daemon"), 2);
  EXPECT_EQ(restarts(), 1);
  EXPECT_TRUE(checkpoints.find({"", "u-web"})->status().empty());
}

TEST_F(offline_pods_test, autonomy_does_not_repeat_a_pod_that_finished_while_offline) {
  config.offline_autonomy = true;
  start();
  create_pod(R"({"restartPolicy":"OnFailure"})", "job");
  auto* job = rt.find("app");
  create_pod();
  disconnect();
  rt.end(*job, 0);
  advance(1s);
  reboot();
  EXPECT_EQ(running(), "web ");
  reconnect();
  EXPECT_EQ(running(), "web ");
  EXPECT_EQ(phase("job"), "Succeeded");
}

TEST_F(offline_pods_test, a_pod_starts_with_its_saved_token_runtime_class_and_image) {
  config.offline_autonomy = true;
  cluster.put("runtimeclasses", {{"metadata", {{"name", "strict"}}}, {"handler", "runsc"}});
  start();
  create_pod_with_mounts(
      R"({"runtimeClassName":"strict","containers":[{"name":"app","image":"busybox","imagePullPolicy":"Always"}],
      "volumes":[{"name":"api","projected":{"sources":[{"serviceAccountToken":{"path":"token"}}]}}]})");
  disconnect();
  rt.pull_errors["busybox"] = "the registry is unreachable";
  volumes.clear();
  reboot();
  ASSERT_EQ(running(), "web ");
  EXPECT_EQ(rt.sandboxes.begin()->second.config.handler, "runsc");
  EXPECT_EQ(volumes["api"].back().at("token").bytes, "token-1");
  reconnect();
  EXPECT_EQ(volumes["api"].back().at("token").bytes, "token-2");
}

} // namespace
} // namespace troupe::actors::kubelet::testing
