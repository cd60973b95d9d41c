#include "actors/diagnostics/chaos/chaos.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "tests/support/actor_fixture.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::chaos {
namespace {

namespace json = api::json;
using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct counter_state {
  static inline const char* name = "counter";
  int seen = 0;
};
using counter_actor = caf::typed_actor<caf::reacts_to<tick_atom>, caf::replies_to<list_atom>::with<int>>;
counter_actor::behavior_type counter(stateful<counter_state, counter_actor::base>* self) {
  return {[=](tick_atom) { ++self->state.seen; }, [=](list_atom) { return self->state.seen; }};
}

struct chaos_test : actor_fixture {
  std::vector<std::string> done; ///< by the means
  std::shared_ptr<seams> where = std::make_shared<seams>();
  std::optional<std::int64_t> helper_result = 7;
  error_or<> undo_result;
  chaos_actor one = own(sys.spawn(chaos, env, dir, config()));

  chaos_config config() {
    chaos_config c{.node_ip = "10.0.0.1", .where = where, .how = {}};
    c.how.crash = [this] { done.emplace_back("crash"); };
    c.how.hold = [this](std::chrono::milliseconds t) {
      done.push_back("hold " + std::to_string(t.count()));
      return error_or<>();
    };
    c.how.cut = [this](std::uint64_t n, const std::vector<std::string>& from, bool both, std::chrono::milliseconds t,
                      std::uint32_t percent) {
      done.push_back(fmt::format("cut {} {} {} {} {}%", n, from.at(0), both, t.count(), percent));
      return error_or<>();
    };
    c.how.mend = [this](std::uint64_t n) {
      done.push_back("mend " + std::to_string(n));
      return error_or<>();
    };
    c.how.kill_container = [](random_source&) {
      return error_or<>(tl::unexpect, "no container is running on the node");
    };
    c.how.disturb_pod = [this](const policies::chaos::app::order&) {
      done.emplace_back("disturb");
      return means::end_function([this] {
        done.emplace_back("undo");
        return helper_result;
      });
    };
    c.how.undo_abandoned = [this] { return undo_result; };
    return c;
  }
  json::object order(json::object what) {
    what["by"] = "jane";
    auto told = ask<std::string>(one, call_atom::value, json::serialize(what));
    return told ? json::parse(*told).as_object() : json::object();
  }
  json::object begin(json::object what) {
    what["order"] = "begin";
    return order(std::move(what));
  }
  std::vector<std::string> under_way() {
    std::vector<std::string> out;
    auto told = order({{"order", "list"}});
    for (auto& f : *api::array_at(told, {"faults"})) out.emplace_back(api::string_at(f.as_object(), {"fault"}));
    return out;
  }
};

TEST_F(chaos_test, a_fault_ends_when_its_time_is_up) {
  EXPECT_EQ(api::string_at(begin({{"fault", "slowDisk"}, {"forMs", 2'000}, {"byMs", 70}}), {"done"}),
            "slowDisk by 70ms for 2s");
  begin({{"fault", "slowDisk"}, {"forMs", 1'000}, {"byMs", 30}});
  begin({{"fault", "skew"}, {"forMs", 1'000}, {"byMs", -500}});
  begin({{"fault", "failingSync"}, {"forMs", 1'000}});
  EXPECT_EQ(where->disk->slow_ms, 70u) << "the slowest counts";
  EXPECT_TRUE(where->disk->failing);
  EXPECT_EQ(where->clock_error_ms, -500);
  pass(1'500ms);
  EXPECT_THAT(under_way(), ElementsAre("slowDisk by 70ms for 2s"));
  EXPECT_THAT(ask<std::string>(one, inspect_atom::value).value_or(""), HasSubstr("slowDisk by 70ms for 2s"));
  EXPECT_FALSE(where->disk->failing);
  EXPECT_EQ(where->clock_error_ms, 0);
  pass(1s);
  EXPECT_EQ(where->disk->slow_ms, 0u);
  EXPECT_THAT(under_way(), IsEmpty());
}

TEST_F(chaos_test, a_fault_on_a_pod_ends_by_its_time_its_id_or_healing) {
  for (const auto& [id, duration_ms] : {std::pair{"a", 1'000}, {"b", 9'000}, {"c", 9'000}})
    order({{"order", "beginApp"},
           {"app", {{"fault", "pause"}, {"id", id}, {"forMs", duration_ms}, {"target", std::string(32, 'a')}}}});
  pass(1'500ms);
  EXPECT_EQ(under_way().size(), 2U);
  order({{"order", "endApp"}, {"id", "b"}});
  EXPECT_EQ(api::string_at(order({{"order", "heal"}}), {"done"}), "1 fault was stopped");
  EXPECT_THAT(done, ElementsAre("disturb", "disturb", "disturb", "undo", "undo", "undo"));
}

TEST_F(chaos_test, a_fault_on_a_selector_hits_new_pods_until_its_deadline) {
  const auto start_pod = [&](const char* ns, const char* app) {
    const json::object pod{{"namespace", ns}, {"name", "p"}, {"uid", "u"}, {"labels", json::object{{"app", app}}}};
    EXPECT_EQ(ask<std::string>(one, make_atom::value, json::serialize(pod)).value_or("no response"), "");
  };
  order({{"order", "beginApp"},
         {"app", {{"fault", "dns"}, {"id", "a"}, {"forMs", 2'000}, {"namespace", "shop"}, {"selector", "app=web"}}}});
  pass(1s);
  start_pod("shop", "db");
  start_pod("other", "web");
  EXPECT_THAT(done, IsEmpty());
  start_pod("shop", "web");
  EXPECT_EQ(health::problems_of(sys).at(0).subject, "pods/shop/p");
  pass(1'500ms);
  start_pod("shop", "web");
  EXPECT_THAT(done, ElementsAre("disturb", "undo"));
  EXPECT_TRUE(health::problems_of(sys).empty());
  EXPECT_EQ(api::int_at(order({{"order", "endApp"}, {"id", "a"}}), {"hits"}), 7);
}

TEST_F(chaos_test, a_fault_whose_helper_died_is_reported_until_it_is_undone) {
  order({{"order", "beginApp"},
         {"app", {{"fault", "pause"}, {"id", "a"}, {"forMs", 1'000}, {"target", std::string(32, 'a')}}}});
  helper_result.reset();
  undo_result = troupe::failure(std::string("out of memory"));
  pass(2s);
  EXPECT_EQ(health::problems_of(sys).at(0).reason, "FaultNotUndone");
  undo_result = {};
  pass(11s);
  EXPECT_TRUE(health::problems_of(sys).empty());
  EXPECT_EQ(order({{"order", "endApp"}, {"id", "a"}}).at("lost").as_array().size(), 1U);
}

TEST_F(chaos_test, an_api_fault_hits_its_share_of_one_users_writes) {
  order({{"order", "beginApp"},
         {"app", {{"fault", "conflict"}, {"id", "a"}, {"forMs", 1'000}, {"amount", 30}, {"target", "operator"}}}});
  const auto code_of = [&](apiserver::verb verb, const char* user, std::uint64_t random) {
    const auto rejection = where->api->rejection_of({.what = verb, .who = {.name = user}}, random);
    return rejection ? rejection->code : 200;
  };
  EXPECT_EQ(code_of(apiserver::verb::update, "operator", 29), 409);
  EXPECT_EQ(code_of(apiserver::verb::update, "operator", 30), 200);
  EXPECT_EQ(code_of(apiserver::verb::get, "operator", 0), 200);
  EXPECT_EQ(code_of(apiserver::verb::update, "jane", 0), 200);
  EXPECT_EQ(api::int_at(order({{"order", "endApp"}, {"id", "a"}}), {"hits"}), 1);
  EXPECT_EQ(code_of(apiserver::verb::update, "operator", 0), 200);
}

TEST_F(chaos_test, ways_are_cut_and_mended) {
  json::array far{"10.0.0.2"};
  begin({{"fault", "cut"}, {"forMs", 500}, {"addresses", far}});
  begin({{"fault", "oneWay"}, {"forMs", 90'000}, {"addresses", far}});
  begin({{"fault", "loss"}, {"forMs", 800}, {"addresses", far}, {"byMs", 20}});
  EXPECT_THAT(done, ElementsAre("mend 1", "mend 2", "mend 3")) << "the answers must get out";
  done.clear();
  pass(400ms);
  EXPECT_THAT(done, ElementsAre("cut 1 10.0.0.2 true 500 100%", "cut 2 10.0.0.2 false 90000 100%",
                                "cut 3 10.0.0.2 true 800 20%"));
  pass(1s);
  EXPECT_EQ(done.back(), "mend 3");
  EXPECT_EQ(api::string_at(order({{"order", "heal"}}), {"done"}), "1 fault was stopped");
  EXPECT_EQ(done.back(), "mend 2");
  EXPECT_EQ(api::string_at(order({{"order", "heal"}}), {"done"}), "no fault was active");
  auto refused = begin({{"fault", "cut"}, {"forMs", 500}, {"addresses", json::array{"10.0.0.1"}}});
  EXPECT_EQ(api::string_at(refused, {"error"}),
            "the node cannot be partitioned from a node that has the same IP address");
}

TEST_F(chaos_test, an_answer_gets_out_before_the_process_can_say_nothing_more) {
  begin({{"fault", "pause"}, {"forMs", 4'000}});
  begin({{"fault", "crash"}});
  EXPECT_THAT(done, IsEmpty());
  pass(400ms);
  EXPECT_THAT(done, ElementsAre("hold 4000", "crash"));
  done.clear();
  begin({{"fault", "pause"}, {"forMs", 4'000}});
  order({{"order", "heal"}});
  pass(1s);
  EXPECT_THAT(done, IsEmpty()) << "healed before it began";
}

TEST_F(chaos_test, a_slow_actor_does_one_message_at_a_time) {
  auto slow_one = own(sys.spawn(counter));
  auto seen = [&] { // Its question would wait, too.
    return caf::actor_cast<stateful<counter_state, counter_actor::base>*>(slow_one)->state.seen;
  };
  begin({{"fault", "slowActor"}, {"actor", "counter"}, {"forMs", 1'000}, {"byMs", 200}});
  for (int n = 0; n < 20; ++n) actors::notify(slow_one, tick_atom::value);
  run();
  EXPECT_EQ(seen(), 0) << "the first message is delayed too";
  pass(500ms);
  EXPECT_EQ(seen(), 2);
  pass(1s);
  EXPECT_EQ(seen(), 20) << "it has caught up";
}

TEST_F(chaos_test, reports_that_no_actor_has_the_name_to_slow) {
  const auto result = begin({{"fault", "slowActor"}, {"actor", "typo"}, {"forMs", 1'000}, {"byMs", 200}});
  EXPECT_TRUE(api::string_at(result, {"done"}).starts_with("slowActor typo by 200ms for 1s (no effect"));
  pass(2s);
}

TEST_F(chaos_test, what_is_wrong_is_said) {
  EXPECT_EQ(api::string_at(begin({{"fault", "fire"}}), {"error"}), "\"fire\" is not a known fault");
  EXPECT_EQ(api::string_at(begin({{"fault", "containerKill"}}), {"error"}), "no container is running on the node");
  EXPECT_EQ(api::string_at(order({{"order", "dance"}}), {"error"}),
            "this version does not support the command \"dance\"");
  for (int n = 0; n < 32; ++n) begin({{"fault", "failingSync"}, {"forMs", 1'000}});
  EXPECT_EQ(api::string_at(begin({{"fault", "failingSync"}, {"forMs", 1'000}}), {"error"}),
            "too many active faults (the limit is 32)");
}

TEST_F(chaos_test, nothing_outlives_its_actor) {
  begin({{"fault", "slowDisk"}, {"forMs", 600'000}, {"byMs", 70}});
  caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
  run();
  EXPECT_EQ(where->disk->slow_ms, 0u);
}

TEST(wrong_clock, is_wrong_as_long_as_it_is_told_so) {
  auto where = std::make_shared<seams>();
  auto real = std::make_shared<environment>(
    environment::config{.seed = 1, .wall_clock = [] { return *api::parse_time("2026-01-01T00:00:00Z"); }});
  auto env = with_wrong_clock(real, where);
  where->clock_error_ms = -60'000;
  EXPECT_EQ(env->now(), *api::parse_time("2025-12-31T23:59:00Z"));
  where->clock_error_ms = 0;
  EXPECT_EQ(env->now(), real->now());
}

} // namespace
} // namespace troupe::actors::chaos
