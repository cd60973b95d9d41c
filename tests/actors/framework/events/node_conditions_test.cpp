#include "actors/framework/base/send.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/interface.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/fake_api.hpp"

namespace troupe::actors::events {
namespace {

struct condition_owner_state {
  static inline const char* name = "condition_owner";
};

struct node_conditions_test : actor_fixture {
  api_log log;
  caf::actor writer;
  node_condition condition{"ServiceProxyUnavailable"};

  node_conditions_test() {
    actors::notify(dir, offer_atom::value, std::string("apiserver"),
                   caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(fake_api, &log))));
    writer = own(spawn_node_conditions(*self.ptr(), dir, "n1", [] { return api::time_point{}; }));
    own(sys.spawn([this](stateful<condition_owner_state>* owner) -> caf::behavior {
      condition.bind(dependencies(owner, dir));
      return {[](tick_atom) {}};
    }));
    run();
  }
  void node_shows(const std::string& conditions) {
    auto node = api::object::parse(R"({"metadata": {"name": "n1"}, "status": {"conditions": [)" + conditions + "]}}");
    actors::notify(writer, changed_atom::value, share(informer::update{{"", "nodes"}, true, 1, {{{}, node}}}));
    run();
  }
  /// The status and message in the last patch.
  std::string written() {
    run();
    auto patch = api::json::parse(log.calls.back().body);
    auto& first = patch.at("status").at("conditions").at(0);
    return std::string(api::string_at(first, {"status"})).append(" ").append(api::string_at(first, {"message"}));
  }
};

TEST_F(node_conditions_test, a_condition_appears_with_the_first_failure_and_turns_false_after_recovery) {
  using namespace std::chrono_literals;
  condition.clear();
  node_shows("");
  EXPECT_TRUE(log.calls.empty());
  condition.set("RulesNotWritten", "no buffer space\nadd element");
  ASSERT_EQ(written(), "True no buffer space");
  node_shows(R"({"type": "ServiceProxyUnavailable", "status": "True", "reason": "RulesNotWritten",
    "message": "no buffer space"})");
  pass(20s);
  EXPECT_EQ(log.calls.size(), 1u);
  condition.clear();
  EXPECT_EQ(written(), "False the component has recovered");
  pass(6s);
  EXPECT_GT(log.calls.size(), 2u) << "the patch is repeated until the Node shows it";
}

TEST_F(node_conditions_test, a_rejected_update_is_reported_until_the_node_shows_the_condition) {
  log.codes.assign(100, 500);
  condition.set("RulesNotWritten", "full");
  node_shows("");
  EXPECT_TRUE(health::problems_of(sys).empty());
  pass(std::chrono::seconds(70));
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "NodeUpdateFailing");
  node_shows(R"({"type": "ServiceProxyUnavailable", "status": "True", "reason": "RulesNotWritten",
    "message": "full"})");
  pass(std::chrono::seconds(6));
  EXPECT_TRUE(health::problems_of(sys).empty());
}

} // namespace
} // namespace troupe::actors::events
