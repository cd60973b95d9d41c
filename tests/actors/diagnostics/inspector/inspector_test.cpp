#include "actors/diagnostics/inspector/http.hpp"
#include "actors/framework/base/vitals.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "tests/actors/diagnostics/inspector/fixture.hpp"
#include <caf/forwarding_actor_proxy.hpp>
#include <caf/make_actor.hpp>
#include <caf/node_id.hpp>
#include <caf/scoped_execution_unit.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::inspector {
namespace {

TEST_F(inspector_test, every_actor_is_shown_with_its_roles_but_the_inspector_only_if_asked_for) {
  start_store();
  auto s = actors();
  EXPECT_EQ(s.name, "host1");
  EXPECT_GT(s.memory_bytes, 0U);
  auto* store = find(s, "store");
  ASSERT_TRUE(store);
  EXPECT_THAT(store->roles, testing::Contains("store/0"));
  EXPECT_GT(store->handled, 0U);
  EXPECT_GT(store->p99_ns, 0U);
  EXPECT_FALSE(find(s, "inspector"));
  auto whole = actors(true);
  ASSERT_TRUE(find(whole, "inspector"));
  EXPECT_THAT(find(whole, "inspector")->roles, testing::ElementsAre("inspector", "inspector/1"));
}

TEST_F(inspector_test, it_reads_the_load_once_a_minute_and_tells_the_span_that_is_asked_for) {
  auto readings = std::make_shared<int>(0);
  inspector_config c{2, "host2"};
  c.read_load = [readings] {
    policies::metrics::load_reading now;
    now.cpu_seconds = 30.0 * ++*readings;
    return now;
  };
  one = own(sys.spawn(inspector, dir, c));
  run();
  for (int second = 0; second < 600; ++second)
    pass(1s);
  auto told = ask({{"what", "history"}, {"minutes", 2}});
  EXPECT_EQ(api::string_at(told, {"name"}), "host2");
  EXPECT_THAT(json::serialize(told.at("cpuMicroCores")), testing::StartsWith("[500000,500000"));
  EXPECT_LE(api::array_at(told, {"ageMs"})->size(), 3U);
  EXPECT_EQ(api::array_at(ask({{"what", "history"}}), {"ageMs"})->size(), static_cast<std::size_t>(*readings - 1));
}

TEST_F(inspector_test, a_child_is_shown_by_its_label_with_its_restarts_and_the_error_before) {
  supervisor::supervisor_config c{"top", {}};
  auto child = std::make_shared<caf::actor>();
  c.children.push_back({.name = "child/a", .make = [=](caf::event_based_actor* parent) {
                          return *child = parent->spawn(silent);
                        }});
  auto top = own(sys.spawn(supervisor::supervisor, c));
  run();
  actors::notify(*child, stop_atom::value);
  run();
  pass(2s);
  auto s = actors();
  auto* a = find(s, "child/a");
  ASSERT_TRUE(a);
  EXPECT_EQ(a->name, "silent");
  EXPECT_EQ(a->parent, top.id());
  EXPECT_EQ(a->restarts, 1U);
  EXPECT_THAT(a->last_error, testing::HasSubstr("storage failed"));
  *child = nullptr;
  auto told = ask({{"what", "actor"}, {"id", top.id()}});
  EXPECT_EQ(api::string_at(told, {"state", "name"}), "top");
  EXPECT_EQ(api::array_at(told, {"children"})->size(), 1U);
  actors::notify(top, stop_atom::value);
  run();
}

TEST_F(inspector_test, what_a_supervisor_makes_can_be_made_anew_and_nothing_else) {
  supervisor::supervisor_config c{"top", {}};
  c.children.push_back(
    {.name = "child/a", .make = [](caf::event_based_actor* parent) { return parent->spawn(silent); }});
  auto top = own(sys.spawn(supervisor::supervisor, c));
  auto stray = own(sys.spawn(silent));
  run();
  auto before = find(actors(), "child/a")->id;
  auto told = ask({{"what", "restart"}, {"id", before}, {"by", "jane"}}, 1s);
  EXPECT_THAT(api::string_at(told, {"done"}), testing::HasSubstr("child/a"));
  auto s = actors();
  auto* fresh = find(s, "child/a");
  ASSERT_TRUE(fresh);
  EXPECT_NE(fresh->id, before);
  EXPECT_THAT(fresh->last_error, testing::HasSubstr("restarted by jane"));
  EXPECT_THAT(api::string_at(ask({{"what", "restart"}, {"id", stray.id()}}), {"error"}),
              testing::HasSubstr("no supervisor"));
  EXPECT_THAT(api::string_at(ask({{"what", "restart"}, {"id", before}}), {"error"}), testing::HasSubstr("no actor"));
  actors::notify(top, stop_atom::value);
  run();
}

/// A remote actor, as a link makes one for each that it hears of.
caf::actor stranger(caf::actor_system& system, const caf::actor& answers_go_to) {
  caf::actor_config config;
  auto elsewhere = *caf::make_node_id(4711, "0123456789abcdef0123456789abcdef01234567");
  return caf::make_actor<caf::forwarding_actor_proxy, caf::actor>(77, elsewhere, &system, config, answers_go_to);
}

TEST_F(inspector_test, only_the_inspectors_of_control_plane_nodes_are_answered) {
  auto post = own(sys.spawn(silent));
  auto far = stranger(sys, post);
  auto before = spdlog::get_level();
  node_list all(2);
  all[0].id = 1, all[0].name = "host1";
  all[1].id = 2, all[1].name = "host2";
  auto ask_to_change_it = [&](bool control_plane, bool known) {
    all[1].control_plane = control_plane;
    self->send(one, nodes_atom::value, share(node_list(all)));
    run();
    auto player = known ? caf::actor_cast<caf::strong_actor_ptr>(far) : nullptr;
    self->send(caf::actor_cast<caf::actor>(one), peer_atom::value, std::string("inspector/2"), player);
    run();
    spdlog::set_level(before);
    caf::send_as(far, one, call_atom::value, R"({"what": "logLevel", "level": "critical", "by": "mallory"})");
    run();
    auto changed = spdlog::get_level() == spdlog::level::critical;
    spdlog::set_level(before);
    return changed;
  };
  EXPECT_FALSE(ask_to_change_it(true, false)) << "nobody knows it";
  EXPECT_FALSE(ask_to_change_it(false, true)) << "a worker";
  EXPECT_TRUE(ask_to_change_it(true, true));
}

TEST_F(inspector_test, the_log_level_is_one_that_exists) {
  auto before = spdlog::get_level();
  auto told = ask({{"what", "logLevel"}, {"level", "loud"}});
  EXPECT_THAT(api::string_at(told, {"error"}), testing::HasSubstr("\"loud\" is not a log level"));
  EXPECT_EQ(spdlog::get_level(), before);
  EXPECT_EQ(api::string_at(ask({{"what", "logLevel"}, {"level", "error"}}), {"error"}), "");
  EXPECT_EQ(spdlog::get_level(), spdlog::level::err);
  spdlog::set_level(before);
}

TEST_F(inspector_test, an_actor_that_does_not_tell_its_state_is_shown_with_what_is_known) {
  auto other = own(sys.spawn(silent));
  auto told = ask({{"what", "actor"}, {"id", other.id()}});
  EXPECT_EQ(api::string_at(told, {"actor", "name"}), "silent");
  EXPECT_EQ(api::string_at(told, {"stateError"}), "actors of this kind do not report their state");
  told = ask({{"what", "actor"}, {"id", 999'999}});
  EXPECT_EQ(api::string_at(told, {"error"}), "no actor 999999 runs on that node");
}

TEST_F(inspector_test, the_details_have_every_key_of_the_last_messages) {
  const auto other = own(sys.spawn(silent));
  self->send(other, call_atom::value, std::string());
  run();
  const auto recorded = last_messages(other.id());
  ASSERT_FALSE(recorded.empty());
  auto expected = recorded.front().as_object();
  auto shown = ask({{"what", "actor"}, {"id", other.id()}}).at("lastMessages").at(0).as_object();
  expected.at("ageNs") = shown.at("ageNs") = 0;
  EXPECT_EQ(json::serialize(shown), json::serialize(expected));
}

TEST_F(inspector_test, the_store_is_told_with_its_term_and_indexes) {
  EXPECT_EQ(api::string_at(ask({{"what", "store"}}), {"error"}), "it has no store");
  start_store();
  auto told = ask({{"what", "store"}});
  auto* shards = api::array_at(told, {"shards"});
  ASSERT_TRUE(shards);
  EXPECT_TRUE(api::bool_at((*shards)[0], {"leading"}));
  EXPECT_GT(api::int_at((*shards)[0], {"appliedIndex"}), 0);
}

TEST_F(inspector_test, a_store_member_of_another_node_is_not_shown_as_its_own) {
  const auto remote = own(sys.spawn(silent));
  actors::notify(dir, offer_atom::value, std::string("store/0"), caf::actor_cast<caf::strong_actor_ptr>(remote),
                 std::uint64_t{2});
  for (auto* what : {"store", "snapshot"})
    EXPECT_EQ(api::string_at(ask({{"what", what}}), {"error"}), "it has no store");
}

TEST_F(inspector_test, a_snapshot_of_a_shard_is_taken_and_shown) {
  EXPECT_EQ(api::string_at(ask({{"what", "snapshot"}}), {"error"}), "it has no store");
  start_store();
  put({"", "things"}, "shop", "a");
  auto told = ask({{"what", "snapshot"}, {"by", "jane"}}, 1s);
  EXPECT_THAT(api::string_at(told, {"done"}), testing::StartsWith("shard 0 has a snapshot at entry "));
  auto store = ask({{"what", "store"}});
  auto& shard_0 = api::array_at(store, {"shards"})->at(0);
  EXPECT_GT(api::int_at(shard_0, {"snapshotIndex"}), 0);
  told = ask({{"what", "snapshot"}, {"shard", 7}}, 6s);
  EXPECT_EQ(api::string_at(told, {"error"}), "the node is not a member of shard 7");
}

TEST_F(inspector_test, what_was_noted_of_objects_is_told_by_their_names) {
  auto two = own(sys.spawn(inspector, dir, inspector_config{.node_id = 2, .node_name = "host2", .env = env}));
  env->note({"apps", "deployments"}, {"shop", "web"}, policies::inspection::stage::reconciled, "deployment controller");
  self->send(two, call_atom::value,
             json::serialize(json::object{{"what", "steps"}, {"objects", "pods/shop/a,deployments.apps/shop/web"}}));
  run();
  json::object told;
  self->receive([&](const std::string& text) { told = json::parse(text).as_object(); });
  auto steps = policies::inspection::read_steps({{"nodes", json::array{told}}}, "deployments.apps/shop/web");
  ASSERT_EQ(steps.size(), 1U);
  EXPECT_EQ(text_of(steps[0]), "reconciled: nothing to do");
  EXPECT_EQ(steps[0].node, "host2");
  EXPECT_EQ(steps[0].at, env->now());
}

TEST_F(inspector_test, a_question_that_is_not_understood_is_answered_with_an_error) {
  EXPECT_THAT(api::string_at(ask({{"what", "future"}}), {"error"}), testing::HasSubstr("\"future\""));
  EXPECT_FALSE(api::string_at(ask({}), {"error"}).empty());
}

task<> when_gathered(task<json::array> gathering, std::function<void(json::array)> done) {
  auto results = co_await gathering;
  done(std::move(results));
}

struct gathering_test : inspector_test {
  json::array gather(std::string_view node = {}, caf::timespan wait = 0s, const char* what = "store") {
    json::array out;
    bool done = false;
    const auto query = inspection::decode_query({{"what", what}});
    auto* asker = caf::actor_cast<self_pointer>(one);
    caf::scoped_execution_unit here(&sys); // As if it ran.
    asker->context(&here);
    start_task(when_gathered(asker->state.gather(query, std::string(node), 0s), [&](json::array all) {
      out = std::move(all);
      done = true;
    }));
    asker->context(nullptr);
    run();
    pass(wait);
    EXPECT_TRUE(done);
    return out;
  }
  void nodes(std::vector<std::pair<std::uint64_t, std::string>> all) {
    node_list r;
    for (auto& [id, name] : all) {
      policies::cluster::node_record n;
      n.id = id;
      n.name = name;
      r.push_back(n);
    }
    self->send(one, nodes_atom::value, share(std::move(r)));
    run();
  }
  void link(std::uint64_t node, const caf::strong_actor_ptr& to) {
    actors::notify(dir, offer_atom::value, "inspector/" + std::to_string(node), to, node);
    run();
  }
};

TEST_F(gathering_test, all_nodes_answer_in_their_order_and_who_is_not_reached_is_told) {
  auto far = own(sys.spawn(directory::directory));
  auto two = own(sys.spawn(inspector, far, inspector_config{2, "host2"}));
  nodes({{3, "host3"}, {2, "host2"}, {1, "host1"}});
  link(2, caf::actor_cast<caf::strong_actor_ptr>(two));
  auto all = gather();
  ASSERT_EQ(all.size(), 3U);
  EXPECT_EQ(api::string_at(all[0], {"name"}), "host1");
  EXPECT_EQ(api::string_at(all[1], {"name"}), "host2");
  EXPECT_EQ(api::string_at(all[1], {"error"}), "it has no store");
  EXPECT_EQ(api::string_at(all[2], {"error"}), "the node is not connected");
  EXPECT_EQ(gather("host2").size(), 1U);
  EXPECT_EQ(gather("nobody").size(), 0U);
  nodes({{1, "host1"}});
  EXPECT_EQ(gather().size(), 1U) << "who was removed is not asked";
}

TEST_F(gathering_test, samples_have_the_components_of_the_node_records) {
  using policies::cluster::component;
  node_list all{{.id = 1, .name = "host1"}, {.id = 2, .name = "host2"}};
  all[0].place({component::apiserver});
  all[0].placed->disabled = {component::dns};
  all[1].place({component::scheduler, component::dns});
  self->send(one, nodes_atom::value, share(std::move(all)));
  run();
  const auto samples = policies::inspection::read_nodes({{"nodes", gather({}, 0s, "actors")}});
  ASSERT_EQ(samples.size(), 2U);
  EXPECT_EQ(to_text(samples[0].components.value()), "apiserver");
  EXPECT_EQ(samples[1].error, "the node is not connected");
  EXPECT_EQ(to_text(samples[1].components.value()), "scheduler");
  EXPECT_EQ(to_text(samples[1].disabled), "dns");
}

TEST_F(gathering_test, a_restricted_node_inspects_only_itself) {
  one = own(sys.spawn(inspector, dir, inspector_config{2, "host2", false}));
  nodes({{1, "host1"}, {2, "host2"}});
  const auto all = gather();
  ASSERT_EQ(all.size(), 1U);
  EXPECT_EQ(api::string_at(all[0], {"name"}), "host2");
}

TEST_F(gathering_test, a_commit_by_a_remote_store_member_names_its_node) {
  one = own(sys.spawn(inspector, dir, inspector_config{.node_id = 1, .node_name = "host1", .env = env}));
  const auto far = stranger(sys, own(sys.spawn(silent)));
  self->send(one, nodes_atom::value, share(node_list{{.id = 2, .name = "host2", .control_plane = true}}));
  run();
  self->send(caf::actor_cast<caf::actor>(one), peer_atom::value, std::string("inspector/2"),
             caf::actor_cast<caf::strong_actor_ptr>(far));
  env->note({"", "pods"}, {"shop", "a"}, policies::inspection::stage::committed, "store@" + to_string(far.node()));
  const auto response = ask({{"what", "steps"}, {"objects", "pods/shop/a"}});
  const auto steps = policies::inspection::read_steps({{"nodes", json::array{response}}}, "pods/shop/a");
  ASSERT_EQ(steps.size(), 1U);
  EXPECT_EQ(steps[0].who, "store");
  EXPECT_EQ(steps[0].node, "host2");
}

TEST_F(gathering_test, a_node_that_is_silent_does_not_hold_up_the_others_for_long) {
  auto mute = own(sys.spawn(silent));
  nodes({{1, "host1"}, {2, "host2"}});
  link(2, caf::actor_cast<caf::strong_actor_ptr>(mute));
  auto all = gather({}, 4s);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_FALSE(api::string_at(all[1], {"error"}).empty());
}

TEST_F(gathering_test, the_request_sets_how_long_a_node_may_work) {
  const inspector_config config;
  const auto query = net::http::parse_query("node=host2");
  EXPECT_EQ(parse_upgrade_request(config, "status", query, "")->work_timeout, 0s);
  EXPECT_EQ(parse_upgrade_request(config, "stage", query, "")->work_timeout, config.upgrade_timeout);
  nodes({{1, "host1"}, {2, "host2"}});
  link(2, caf::actor_cast<caf::strong_actor_ptr>(own(sys.spawn(silent))));
  const auto began = sys.clock().now();
  auto ended = began;
  auto* asker = caf::actor_cast<self_pointer>(one);
  caf::scoped_execution_unit here(&sys);
  asker->context(&here);
  start_task(when_gathered(asker->state.gather({inspection::store_query()}, "host2", 20s),
                           [&](const json::array&) { ended = sys.clock().now(); }));
  asker->context(nullptr);
  run();
  pass(22s);
  EXPECT_EQ(ended, began);
  pass(2s);
  EXPECT_GT(ended, began);
}

TEST_F(inspector_test, shards_that_cannot_be_listed_are_an_error) {
  start_store();
  const auto broken = own(sys.spawn(silent));
  actors::notify(dir, offer_atom::value, std::string("shards"), caf::actor_cast<caf::strong_actor_ptr>(broken));
  run();
  const auto response = ask({{"what", "store"}});
  EXPECT_THAT(api::string_at(response, {"error"}), testing::StartsWith("cannot list the shards"));
  EXPECT_EQ(response.at("shards").as_array().size(), 1U);
}

TEST_F(gathering_test, a_report_is_escaped_and_cannot_make_the_list_unreadable) {
  std::string reported = R"({"name":"host1","texts":[{"\u001b":"\u009b2J"}],"size":99e308})";
  const auto other = own(sys.spawn([&reported](stateful<silent_state>*) -> caf::behavior {
    return {[&reported](call_atom, const std::string&) { return reported; }};
  }));
  nodes({{1, "host1"}, {2, "host2"}});
  link(2, caf::actor_cast<caf::strong_actor_ptr>(other));
  const std::string expected = R"([{"name":"host2","texts":[{"\\x1b":"\\x9b2J"}],"size":null,"node":2}])";
  EXPECT_EQ(json::serialize(gather("host2")), expected);
  reported = R"({"deep":)" + std::string(30, '[') + std::string(30, ']') + "}";
  const auto all = gather("host2");
  EXPECT_EQ(api::string_at(all.at(0), {"error"}), "the response is not valid JSON");
}

} // namespace
} // namespace troupe::actors::inspector
