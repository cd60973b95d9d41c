#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <caf/response_promise.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <gtest/gtest.h>
#include <set>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

struct child_state { static inline const char* name = "child"; };
caf::behavior child(stateful<child_state>*) {
  return {[](int x) { return x + 1; }, [](stop_atom) { throw std::runtime_error("kaputt"); }};
}
struct parent_state { static inline const char* name = "parent"; caf::actor below; };
caf::behavior parent(stateful<parent_state>* self) {
  return {[=](spawn_atom) { return self->state.below = self->spawn(child); }};
}

/// Answers by a promise, which CAF delivers for a message that is no request as well.
struct promising_state { static inline const char* name = "promising"; caf::response_promise open; };
caf::behavior promising(stateful<promising_state>* self) {
  return {[=](start_atom) { return self->state.open = self->make_response_promise(); },
          [=](tick_atom) { self->state.open.deliver(std::string("late")); },
          [](int x) { return x + 1; }};
}
struct careless_state { static inline const char* name = "careless"; };
caf::behavior careless(stateful<careless_state>* self, caf::actor other) {
  return {[=](start_atom) { self->send(other, start_atom::value); },
          // No handler for the failure: the actor cannot go on.
          [=](call_atom) { self->request(other, std::chrono::seconds(1), std::string("?")).then([](int) {}); }};
}

struct fixture : testing::Test {
  struct config : caf::actor_system_config {
    config() { set("scheduler.policy", caf::atom("testing")); }
  } cfg;
  caf::actor_system sys{cfg};
  caf::scheduler::test_coordinator& sched = dynamic_cast<caf::scheduler::test_coordinator&>(sys.scheduler());
  void run() { while (sched.try_run_once()) {} }
};

TEST_F(fixture, an_actor_stands_in_the_probe_table_under_its_parent) {
  caf::scoped_actor self{sys};
  auto top = sys.spawn(parent);
  caf::actor below;
  self->send(top, spawn_atom::value);
  run();
  self->receive([](caf::actor&) {});
  auto rows = probe_table::instance().rows();
  auto row = std::find_if(rows.begin(), rows.end(), [](auto& r) { return r.name == "child"; });
  ASSERT_NE(row, rows.end());
  EXPECT_EQ(row->parent, top.id());
}

TEST_F(fixture, an_exception_ends_the_actor_with_an_error_that_names_it) {
  caf::scoped_actor self{sys};
  auto c = sys.spawn(child);
  self->monitor(c);
  self->send(c, stop_atom::value);
  run();
  self->receive([](caf::down_msg& down) {
    EXPECT_EQ(code_of(down.reason), errc::unhandled_exception);
    EXPECT_NE(text_of(down.reason).find("kaputt"), std::string::npos);
  });
}

TEST_F(fixture, an_answer_that_nobody_awaits_ends_neither_side) {
  caf::scoped_actor self{sys};
  auto answering = sys.spawn(promising);
  auto asking = sys.spawn(careless, answering);
  self->send(asking, start_atom::value);
  run();
  self->send(answering, tick_atom::value);
  run();
  std::set<std::string> living;
  for (auto& row : probe_table::instance().rows()) living.insert(row.name);
  EXPECT_EQ(living, (std::set<std::string>{"careless", "promising"}));
  self->send(answering, 1);
  run();
  self->receive([](int x) { EXPECT_EQ(x, 2); }, caf::after(0s) >> [] { FAIL() << "it answers no more"; });
}

TEST_F(fixture, a_failed_request_without_a_handler_ends_the_actor) {
  caf::scoped_actor self{sys};
  auto asking = sys.spawn(careless, sys.spawn(promising));
  self->monitor(asking);
  self->send(asking, call_atom::value);
  run();
  self->receive([](caf::down_msg& down) { EXPECT_TRUE(down.reason == caf::sec::unexpected_message); },
                caf::after(0s) >> [] { FAIL() << "it lives on"; });
}

TEST_F(fixture, the_wall_clock_of_a_simulation_follows_the_actor_clock) {
  auto start = *api::parse_time("2026-01-01T00:00:00Z");
  auto env = environment::simulated(7, sys, start);
  sched.advance_time(90s);
  EXPECT_EQ(api::format_time(env->now()), "2026-01-01T00:01:30Z");
}

TEST(environment, the_same_seed_gives_the_same_generators) {
  environment a({.seed = 5, .wall_clock = {}}), b({.seed = 5, .wall_clock = {}}), c({.seed = 6, .wall_clock = {}});
  auto a1 = a.random()(), a2 = a.random()();
  EXPECT_EQ(a1, b.random()());
  EXPECT_EQ(a2, b.random()());
  EXPECT_NE(a1, a2);
  EXPECT_NE(a1, c.random()());
}

TEST_F(fixture, an_object_survives_the_wire) {
  object_handle in{api::object::parse(R"({"kind":"Pod","metadata":{"name":"web","resourceVersion":"7"}})")}, out;
  std::vector<char> bytes;
  caf::binary_serializer save{sys, bytes};
  ASSERT_FALSE(save(in));
  caf::binary_deserializer load{sys, bytes};
  ASSERT_FALSE(load(out));
  ASSERT_TRUE(out);
  EXPECT_EQ(out->name(), "web");
  EXPECT_EQ(out->revision(), 7);
}

TEST(error, text_has_the_sentence_and_the_context) {
  EXPECT_EQ(text_of(make_error(errc::compacted, "at 7")), "the required revision has been compacted: at 7");
  EXPECT_EQ(text_of(make_error(errc::not_found, "not found: a")), "not found: a");
  EXPECT_EQ(text_of(make_error(errc::not_found, "not found")), "not found");
  EXPECT_EQ(text_of(caf::make_error(caf::sec::request_timeout)), "request_timeout");
}

using number_actor = caf::typed_actor<caf::replies_to<int>::with<int>>;
struct number_state { static inline const char* name = "number"; int last = 0; };
number_actor::behavior_type number(stateful<number_state, number_actor::base>* self) {
  tell_state(self, [self] { return api::json::object{{"last", self->state.last}}; });
  return {[self](int x) { return self->state.last = x; }};
}

TEST_F(fixture, an_actor_tells_its_state_beside_its_interface) {
  caf::scoped_actor self{sys};
  auto one = caf::actor_cast<caf::actor>(sys.spawn(number)), silent = sys.spawn(child);
  self->send(one, 7);
  run();
  self->receive([](int) {});
  self->send(one, inspect_atom::value);
  run();
  self->receive([](const std::string& text) { EXPECT_EQ(text, R"({"last":7})"); });
  for (auto& other : {caf::make_message(std::string("?")), caf::make_message(stop_atom::value, 1)}) {
    self->send(one, other);
    run();
    self->receive([](caf::error& e) { EXPECT_EQ(e, caf::sec::unexpected_message); });
  }
  self->send(silent, inspect_atom::value);
  run();
  self->receive([](caf::error& e) { EXPECT_EQ(e, caf::sec::unexpected_message); });
}

TEST(listed, a_long_table_is_told_by_its_first_entries) {
  std::set<int> many;
  for (int i = 0; i < 1'000; ++i) many.insert(i);
  auto out = listed(many, [](int i) { return i; });
  EXPECT_EQ(api::int_at(out, {"count"}), 1'000);
  EXPECT_EQ(api::array_at(out, {"first"})->size(), listed_max);
}

TEST(actor_error_text, is_escaped_and_bounded) {
  EXPECT_EQ(text_of(make_error(errc::not_found, "\x1b[2J")), "not found: \\x1b[2J");
  EXPECT_EQ(user_text(make_error(errc::not_found, "\x1b[2J\n")), "\\x1b[2J\n");
  EXPECT_EQ(user_text(make_error(errc::not_found, std::string(100'000, 'x'))).size(), 65'536U);
}

} // namespace
} // namespace troupe::actors
