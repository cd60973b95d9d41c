#include "tests/actors/scheduler/fixture.hpp"

namespace troupe::actors::scheduler {
namespace {

using namespace std::chrono_literals;

TEST_F(scheduler_test, nothing_is_placed_before_pods_nodes_budgets_and_namespaces_are_known) {
  start();
  tell("pods", {{{}, pod("web")}}, true);
  EXPECT_EQ(log.calls.size(), 0u);
  tell("nodes", {{{}, node("n1")}}, true);
  EXPECT_EQ(log.calls.size(), 0u);
  tell("poddisruptionbudgets", {}, true);
  EXPECT_EQ(log.calls.size(), 0u);
  tell("namespaces", {}, true);
  EXPECT_EQ(bindings(), (strings{"web->n1"}));
}

TEST_F(scheduler_test, nothing_is_placed_before_the_end_of_a_long_list) {
  start();
  tell("namespaces", {}, true);
  tell("poddisruptionbudgets", {}, true);
  tell("nodes", {{{}, node("n1", "1")}}, true);
  informer::update list{{"", "pods"}, true, 1, {{{}, pod("new", wants("1"))}}, api::object_table()};
  for (std::size_t i = 0; i < 3 * informer::update_backlog::slice_size; ++i)
    list.changes.push_back({{}, pod("p" + std::to_string(i), wants("1", 0, "elsewhere"))});
  list.changes.push_back({{}, pod("running", wants("1", 0, "n1"))});
  for (const auto& c : list.changes)
    list.all->put(c.after);
  actors::notify(placer, changed_atom::value, share(std::move(list)));
  run();
  EXPECT_EQ(bindings(), strings{});
  EXPECT_EQ(messages("FailedScheduling").size(), 1U);
}

TEST_F(scheduler_test, nothing_waits_means_no_timer) {
  start_empty();
  tell("nodes", {{{}, node("n1")}});
  tell("pods", {{{}, pod("web")}});
  auto before = sched.clock().schedule().size();
  pass(10min); // Drops the time-outs of the requests.
  EXPECT_EQ(sched.clock().schedule().size(), 0u) << before;
}

TEST_F(scheduler_test, more_writes_than_the_window_allows_are_never_in_flight) {
  scheduler_config config;
  config.writes_max = 8;
  log.silent = true;
  start_empty(config);
  tell("nodes", {{{}, node("n1", "64")}});
  std::vector<informer::change> many;
  for (int i = 0; i < 50; ++i)
    many.push_back({{}, pod("p" + std::to_string(i))});
  tell("pods", many);
  EXPECT_EQ(log.calls.size(), 8u);
}

TEST_F(scheduler_test, all_pods_of_a_burst_are_placed_one_after_another) {
  start_empty();
  for (int i = 0; i < 10; ++i)
    tell("nodes", {{{}, node("n" + std::to_string(i))}});
  std::vector<informer::change> many;
  for (int i = 0; i < 200; ++i)
    many.push_back({{}, pod("p" + std::to_string(i), wants("200m"))});
  tell("pods", many);
  EXPECT_EQ(bindings().size(), 200u); // Twenty on each: exactly what fits.
  tell("pods", {{{}, pod("more", wants("200m"))}});
  EXPECT_EQ(bindings().size(), 200u);
}

struct fake_informer_state {
  static inline const char* name = "fake_informer";
};

TEST_F(scheduler_test, both_informers_are_subscribed_to_and_again_when_they_come_back) {
  start();
  int subscriptions = 0;
  auto fake =
      [&](stateful<fake_informer_state, informer::informer_actor::base>*) -> informer::informer_actor::behavior_type {
    return {[&](watch_atom, const caf::actor&, const std::string& node) { subscriptions += node.empty(); },
            [](event_atom, const shared<watch_cache::event_batch>&) {}};
  };
  std::vector<caf::actor> informers;
  for (auto* role : {"informer/pods", "informer/nodes", "informer/pods"}) {
    informers.push_back(caf::actor_cast<caf::actor>(sys.spawn(fake)));
    offer(role, caf::actor_cast<caf::strong_actor_ptr>(informers.back()));
  }
  EXPECT_EQ(subscriptions, 3);
  for (auto& m : informers)
    caf::anon_send_exit(m, caf::exit_reason::kill);
  run();
}

} // namespace
} // namespace troupe::actors::scheduler
