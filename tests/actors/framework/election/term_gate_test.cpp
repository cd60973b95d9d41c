#include "actors/framework/api_client/client.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/election/term_gate.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/election/term.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::election {
namespace {

using namespace std::chrono_literals;

struct gate_peer_state {
  static inline const char* name = "gate_peer";
};

struct term_gate_test : actor_fixture {
  /// Starts one actor that plays the API server and the informers, the gate, and a controller behind it.
  void start() {
    const auto peer = own(sys.spawn([this](stateful<gate_peer_state>*) -> caf::behavior {
      return {[this](call_atom, const apiserver::call_ptr& request) {
                last_call = request;
                return share(apiserver::reply(api_response));
              },
              [this](read_atom, std::int64_t at_least) -> caf::result<std::int64_t> {
                EXPECT_EQ(at_least, -1);
                ++reads;
                if (lagging) return make_error(errc::unavailable, "behind");
                return std::int64_t{1};
              }};
    }));
    for (const auto& role : all_roles)
      notify(dir, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(peer));
    gate = own(spawn_term_gate(*self.ptr(), dir, "kube-scheduler/n1", apiserver::admin()));
    own(sys.spawn([this](stateful<gate_peer_state>* controller) -> caf::behavior {
      const dependencies needs(controller, caf::actor_cast<directory::directory_actor>(gate));
      for (const auto& role : all_roles)
        needs.watch(typed_role<caf::actor>(role), [this, role](const caf::actor& provider) {
          if (provider) visible.insert(role);
        });
      return {[](tick_atom) {}};
    }));
    run();
  }

  const std::set<std::string> all_roles{"apiserver", "events", "informer/nodes", "informer/pods"};
  std::set<std::string> visible;
  caf::actor gate;
  apiserver::reply api_response;
  apiserver::call_ptr last_call;
  bool lagging = false;
  int reads = 0;
};

TEST_F(term_gate_test, adds_the_term_to_writes) {
  start();
  EXPECT_EQ(visible, all_roles);
  const auto write = apiserver::remove(apiserver::admin(), {"", "v1", "pods"}, {"a", "p"});
  EXPECT_TRUE(ask<shared<apiserver::reply>>(gate, call_atom::value, write));
  EXPECT_EQ(last_call->query.at(policies::election::term_option), "kube-scheduler/n1");
}

TEST_F(term_gate_test, reads_an_informer_only_after_its_shard_is_fenced) {
  api_response.code = 503;
  start();
  pass(1s);
  EXPECT_EQ(reads, 0);
  api_response = {.warnings = {"pods"}};
  pass(1s);
  EXPECT_EQ(reads, 1);
  EXPECT_EQ(visible, (std::set<std::string>{"apiserver", "events", "informer/nodes"}));
  api_response = {};
  pass(1s);
  EXPECT_EQ(visible, all_roles);
}

TEST_F(term_gate_test, hides_and_reports_an_informer_that_lags) {
  lagging = true;
  start();
  pass(20s);
  EXPECT_TRUE(health::problems_of(sys).empty());
  pass(20s);
  EXPECT_EQ(visible, (std::set<std::string>{"apiserver", "events"}));
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "LeaderBlocked");
  lagging = false;
  pass(1s);
  EXPECT_EQ(visible, all_roles);
  EXPECT_TRUE(health::problems_of(sys).empty());
}

} // namespace
} // namespace troupe::actors::election
