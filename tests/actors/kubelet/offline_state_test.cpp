#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/kubelet/offline/offline_state.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/offline/state_file.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/problems.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {
namespace {

using namespace std::chrono_literals;
using policies::offline::nodes_type;
using policies::offline::pods_type;
using policies::offline::secrets_type;

constexpr auto own_pod = R"({"spec":{"nodeName":"n1","imagePullSecrets":[{"name":"used"}]}})";

/// A host with real informers. Its caches stand for the link to the control plane.
struct offline_state_test : actor_fixture {
  offline_state_test() { start_store(); }
  /// The fixture would kill the supervisor, which leaves its children running.
  ~offline_state_test() override {
    caf::anon_send_exit(host, caf::exit_reason::user_shutdown);
    run();
  }

  void start_host() {
    supervisor::supervisor_config config{.name = "host", .children = {}};
    for (const auto& type : types)
      config.children.push_back(supervisor::child_of(
          type.text(), informer::informer, informer::informer_config{.type = type, .accepts_partial = false}, dir));
    config.children.push_back(offline_state(env, dir,
                                            {.parts = {disk, [this] { ++restores; }},
                                             .owner = "me",
                                             .node_name = "n1",
                                             .types = types,
                                             .retry_delay = 3s,
                                             .erase_delay = 5s}));
    host = own(sys.spawn(supervisor::supervisor, std::move(config)));
    run();
    const auto pods_informer = ask<caf::strong_actor_ptr>(dir, lookup_atom::value, std::string("informer/pods"));
    self->send(caf::actor_cast<caf::actor>(pods_informer.value_or(nullptr)), watch_atom::value,
               caf::actor_cast<caf::actor>(self), std::string("n1"));
    run();
  }
  void connect() {
    for (const auto& type : types) {
      watch_cache::watch_cache_config config;
      config.type = type;
      caches.push_back(caf::actor_cast<caf::actor>(own(sys.spawn(watch_cache::watch_cache, config, dir))));
    }
    pass(100ms);
  }
  void stop_host_and_link() {
    for (const auto& each : std::exchange(caches, {}))
      caf::anon_send_exit(each, caf::exit_reason::kill);
    caf::anon_send_exit(host, caf::exit_reason::user_shutdown);
    run();
    (void)updates();
  }
  void run_online() {
    put(pods_type, "a", "web", own_pod);
    connect();
    start_host();
    pass(1500ms);
  }
  /// Returns one entry for each update that a kubelet would have received since the last call.
  std::string updates() {
    std::string out;
    for (bool more = true; more;)
      self->receive(
          [&](changed_atom, const shared<informer::update>& u) {
            out += u->restored() ? "saved:" : "live:";
            for (const auto& change : u->changes)
              out += fmt::format("{}{} ", change.after->name(), api::string_at(change.after->status(), {"podIP"}));
          },
          caf::after(0ms) >> [&] { more = false; });
    return out;
  }
  void checkpoint(api::json::object status) {
    const auto saver = ask<caf::strong_actor_ptr>(dir, lookup_atom::value, roles::checkpoint_store.name());
    actors::notify(caf::actor_cast<caf::actor>(saver.value_or(nullptr)), write_atom::value,
                   object_handle(policies::offline::to_object("u1", {{}, {}, std::move(status)})));
    pass(100ms);
  }
  void restart_offline() {
    run_online();
    put(pods_type, "a", "web",
        R"({"metadata":{"name":"web","namespace":"a","uid":"u1"},"spec":{"nodeName":"n1"},
            "status":{"podIP":"10.0.0.2"}})");
    stop_host_and_link();
    start_host();
    pass(2100ms);
  }
  [[nodiscard]] bool on_disk(std::string_view text) const { return disk->content.find(text) != std::string::npos; }
  [[nodiscard]] std::size_t saved_pods() const {
    policies::offline::file_decoder decoder("me");
    decoder.add(disk->content);
    return decoder.finish().value().state.at(pods_type).size();
  }

  std::vector<api::group_resource> types{pods_type, secrets_type, nodes_type};
  std::shared_ptr<memory_state_disk> disk = std::make_shared<memory_state_disk>();
  caf::actor host;
  std::vector<caf::actor> caches;
  int restores = 0;
};

TEST_F(offline_state_test, an_idle_host_rewrites_a_damaged_file) {
  run_online();
  disk->content = "damaged";
  disk->damaged = true;
  pass(22s);
  EXPECT_EQ(saved_pods(), 1U);
  EXPECT_EQ(health::problems_of(sys).size(), 1U);
}

TEST_F(offline_state_test, a_host_uses_its_saved_pods_until_it_can_list) {
  run_online();
  put(pods_type, "a", "late", own_pod); // The host stops before the write delay ends.
  stop_host_and_link();
  erase(pods_type, "a", "web");
  start_host();
  pass(2100ms);
  EXPECT_EQ(updates(), "saved:late web ");
  EXPECT_EQ(restores, 1);
  connect();
  EXPECT_EQ(updates(), "live:late ");
  pass(1100ms);
  EXPECT_EQ(saved_pods(), 1u);
}

TEST_F(offline_state_test, a_host_that_can_list_neither_restores_nor_writes) {
  run_online();
  stop_host_and_link();
  const auto writes = disk->writes;
  start_host();
  pass(1s);
  connect();
  pass(3s);
  EXPECT_EQ(updates(), "live:web ");
  EXPECT_EQ(restores, 0);
  EXPECT_EQ(disk->writes, writes);
}

TEST_F(offline_state_test, a_new_pod_address_is_published_while_offline) {
  restart_offline();
  EXPECT_EQ(updates(), "saved:web10.0.0.2 ");
  checkpoint({{"podIP", "10.0.0.7"}});
  EXPECT_EQ(updates(), "saved:web10.0.0.7 ");
}

TEST_F(offline_state_test, a_pod_that_finishes_offline_is_recorded_at_once) {
  restart_offline();
  checkpoint({{"phase", "Succeeded"}});
  EXPECT_TRUE(on_disk("Succeeded"));
}

TEST_F(offline_state_test, a_full_disk_keeps_the_file_of_an_offline_host_until_a_pod_finishes) {
  restart_offline();
  disk->full = true;
  checkpoint({{"podIP", "10.0.0.7"}});
  pass(5s);
  EXPECT_EQ(saved_pods(), 1u);
  checkpoint({{"phase", "Succeeded"}});
  EXPECT_EQ(disk->content, "");
  disk->full = false;
  pass(3100ms);
  EXPECT_TRUE(on_disk("Succeeded"));
}

TEST_F(offline_state_test, heartbeats_and_the_data_of_other_nodes_are_not_written) {
  const auto heartbeat = [&](int second) {
    put(nodes_type, "", "n1",
        fmt::format(R"({{"status":{{"conditions":[{{"type":"Ready","lastHeartbeatTime":"{}"}}]}}}})", second));
  };
  heartbeat(0);
  run_online();
  const auto writes = disk->writes;
  heartbeat(1);
  put(pods_type, "a", "foreign", R"({"spec":{"nodeName":"n2"}})");
  put(secrets_type, "a", "foreign");
  pass(2s);
  EXPECT_EQ(disk->writes, writes);
  EXPECT_FALSE(on_disk("foreign"));
}

TEST_F(offline_state_test, changes_are_batched_and_the_file_stays_small) {
  run_online();
  const auto writes = disk->writes;
  for (int i = 0; i < 20; ++i)
    put(pods_type, "a", "pod" + std::to_string(i), own_pod);
  pass(1100ms);
  EXPECT_EQ(disk->writes, writes + 1);
  for (int i = 0; i < 10; ++i) {
    put(secrets_type, "a", "used", fmt::format(R"({{"data":{{"k":"{}"}}}})", std::string(100'000, 'x')));
    pass(1100ms);
    EXPECT_LT(disk->content.size(), 300'000u);
  }
  EXPECT_EQ(saved_pods(), 21u);
}

TEST_F(offline_state_test, a_deleted_pod_is_recorded_at_once_and_its_secret_is_erased_later) {
  put(secrets_type, "a", "used", R"({"data":{"k":"confidential"}})");
  run_online();
  ASSERT_TRUE(on_disk("confidential"));
  erase(pods_type, "a", "web");
  EXPECT_EQ(saved_pods(), 0u);
  pass(7s);
  EXPECT_FALSE(on_disk("confidential"));
}

TEST_F(offline_state_test, a_damaged_file_is_ignored_and_replaced) {
  run_online();
  stop_host_and_link();
  disk->content[40] ^= 1;
  start_host();
  pass(3s);
  EXPECT_EQ(updates(), "");
  EXPECT_EQ(restores, 0);
  connect();
  pass(1100ms);
  EXPECT_EQ(saved_pods(), 1u);
}

TEST_F(offline_state_test, a_file_that_cannot_be_updated_is_removed_until_writes_succeed) {
  run_online();
  disk->full = true;
  put(pods_type, "a", "second", own_pod);
  pass(1100ms);
  EXPECT_EQ(disk->content, "");
  EXPECT_TRUE(lists_problem(sys, "OfflineStateNotSaved"));
  disk->full = false;
  pass(3100ms);
  EXPECT_EQ(saved_pods(), 2u);
  EXPECT_FALSE(lists_problem(sys, "OfflineStateNotSaved"));
}

TEST_F(offline_state_test, reports_and_retries_the_removal_of_an_outdated_file) {
  run_online();
  disk->full = disk->read_only = true;
  put(pods_type, "a", "second", own_pod);
  pass(1100ms);
  EXPECT_TRUE(actors::health::problems_of(sys).at(0).cause.ends_with("Read-only file system"));
  disk->read_only = false;
  pass(3100ms);
  EXPECT_EQ(disk->content, "");
}

TEST_F(offline_state_test, a_large_file_is_read_late_and_loses_nothing) {
  put(secrets_type, "a", "used", R"({"data":{"a":"c2F2ZWQ="}})");
  run_online();
  stop_host_and_link();
  env->memory()->set_limit(1024, "setting");
  start_host();
  checkpoint({});
  pass(4s);
  EXPECT_EQ(restores, 1);
  EXPECT_TRUE(on_disk("c2F2ZWQ="));
}

} // namespace
} // namespace troupe::actors::kubelet
