#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/directory/nodes.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

const typed_role<caf::actor> test_role{"store"};

template <class Provider, class Handle>
constexpr bool can_bind =
    requires(dependencies needs, typed_role<Provider> role, Handle handle) { needs.bind(role, handle); };
static_assert(can_bind<informer::dated_informer_actor, informer::informer_actor>);
static_assert(!can_bind<informer::informer_actor, informer::dated_informer_actor>);
static_assert(!can_bind<apiserver::apiserver_actor, informer::informer_actor>);
static_assert(!can_bind<apiserver::apiserver_actor, caf::actor>);

task<> find_provider(directory::client directory, caf::actor& found) { found = co_await directory.find(test_role); }

struct dependent_state {
  static inline const char* name = "dependent";
};

class declared_dependencies : public testing::Test {
protected:
  ~declared_dependencies() override {
    for (const auto& each : spawned_)
      caf::anon_send_exit(each, caf::exit_reason::kill);
    caf::anon_send_exit(directory_, caf::exit_reason::kill);
    deliver_all();
  }

  void deliver_all() {
    while (scheduler_.try_run_once()) {
    }
  }

  /// Spawns an actor that makes its declarations at the start, and forgets the role "store" on `stop_atom`.
  caf::actor spawn_dependent(const std::function<void(const dependencies&)>& declare) {
    spawned_.push_back(system_.spawn([this, declare](stateful<dependent_state>* self) -> caf::behavior {
      declare(dependencies(self, directory_));
      return {[this, self](stop_atom) { dependencies(self, directory_).forget(test_role); }};
    }));
    deliver_all();
    return spawned_.back();
  }

  /// Spawns a provider that records the subscriptions that it receives.
  caf::actor offer(const std::string& role) {
    spawned_.push_back(system_.spawn([this, role](stateful<dependent_state>*) -> caf::behavior {
      return {[this, role](watch_atom, const caf::actor&) { subscriptions_.push_back(role); },
              [this, role](watch_atom, const caf::actor&, const std::string& node) {
                subscriptions_.push_back(role + " on " + node);
              }};
    }));
    directory::offer(directory_, typed_role<caf::actor>(role), spawned_.back());
    deliver_all();
    return spawned_.back();
  }

  void stop(const caf::actor& provider) {
    caf::anon_send_exit(provider, caf::exit_reason::kill);
    deliver_all();
  }

  struct test_config : caf::actor_system_config {
    test_config() { set("scheduler.policy", caf::atom("testing")); }
  } config_;
  caf::actor_system system_{config_};
  caf::scheduler::test_coordinator& scheduler_ = dynamic_cast<caf::scheduler::test_coordinator&>(system_.scheduler());
  directory::directory_actor directory_ = system_.spawn(directory::directory);
  std::vector<caf::actor> spawned_;
  std::vector<std::string> subscriptions_;
  caf::actor store_;
};

TEST_F(declared_dependencies, a_bound_handle_follows_its_provider) {
  int changes = 0;
  spawn_dependent([&](const dependencies& needs) { needs.bind(test_role, store_, [&] { ++changes; }); });
  EXPECT_EQ(changes, 0);
  const auto first = offer("store");
  offer("another role");
  EXPECT_EQ(store_, first);
  stop(first);
  EXPECT_FALSE(store_);
  const auto second = offer("store");
  EXPECT_EQ(store_, second);
  EXPECT_EQ(changes, 3);
}

TEST_F(declared_dependencies, each_new_provider_gets_the_subscription) {
  const auto informer = offer("informer/pods");
  spawn_dependent([](const dependencies& needs) {
    needs.follow("pods", "node-1");
    needs.subscribe(roles::membership);
  });
  offer("membership");
  stop(informer);
  offer("informer/pods");
  const std::vector<std::string> expected{"informer/pods on node-1", "membership", "informer/pods on node-1"};
  EXPECT_EQ(subscriptions_, expected);
}

TEST_F(declared_dependencies, a_lookup_waits_for_the_provider) {
  spawned_.push_back(system_.spawn([this](stateful<dependent_state>* self) {
    start_task(find_provider({self->core(), directory_, std::chrono::seconds(5)}, store_));
  }));
  deliver_all();
  const auto provider = offer("store");
  EXPECT_EQ(store_, provider);
  scheduler_.clock().cancel_all();
}

TEST_F(declared_dependencies, a_forgotten_role_is_no_longer_reported) {
  const auto dependent = spawn_dependent([this](const dependencies& needs) { needs.bind(test_role, store_); });
  notify(dependent, stop_atom::value);
  offer("store");
  EXPECT_FALSE(store_);
}

} // namespace
} // namespace troupe::actors
