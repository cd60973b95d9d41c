#include "actors/apiserver/node_api/proxies.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "tests/actors/apiserver/node_api/fixture.hpp"
#include "tests/support/api_fixture.hpp"
#include <deque>

namespace troupe::actors::node_api {
namespace {

using namespace std::chrono_literals;
using watch_cache::event_batch;

struct proxies_test : node_api_fixture {
  watch_cache::watch_cache_actor to;
  std::vector<shared<event_batch>> batches;

  std::optional<std::int64_t> watch(std::uint64_t id, std::int64_t after, std::uint32_t credit = 64) {
    watch_cache::watch_query q;
    q.id = id;
    q.after = after;
    q.credit = credit;
    return ask<std::int64_t>(to, watch_atom::value, share(std::move(q)), caf::actor_cast<caf::actor>(self));
  }
  void grant(std::uint64_t id, std::uint32_t credit) {
    self->send(caf::actor_cast<caf::actor>(to), credit_atom::value, id, caf::actor_cast<caf::actor>(self), credit);
    receive();
  }
  void receive() {
    run();
    bool more = true;
    while (more)
      self->receive([&](event_atom, shared<event_batch>& b) { batches.push_back(b); },
                    caf::after(0ms) >> [&] { more = false; });
  }
  std::int64_t listed() {
    auto found = ask<shared<watch_cache::list_result>>(to, list_atom::value, share(watch_cache::list_query{}));
    return found ? (*found)->revision : -1;
  }
  ~proxies_test() override { to = nullptr; }
};

TEST_F(proxies_test, a_watch_gets_events_within_its_credit_in_order) {
  start();
  to = cache_of(open("n1"), "pods");
  ASSERT_TRUE(watch(7, listed(), 1));
  auto first = put(pods, "a", "p", on("n1"));
  auto second = put(pods, "a", "q", on("n1"));
  receive();
  ASSERT_EQ(batches.size(), 1u);
  EXPECT_EQ(batches[0]->id, 7u);
  EXPECT_EQ(batches[0]->revision, first);
  grant(7, 1);
  ASSERT_EQ(batches.size(), 2u);
  EXPECT_EQ(batches[1]->revision, second);
  auto elsewhere = put(services, "a", "s");
  grant(7, 0);
  ASSERT_EQ(batches.size(), 3u) << "a bookmark";
  EXPECT_TRUE(batches[2]->events.empty());
  EXPECT_GE(batches[2]->revision, elsewhere);
}

TEST_F(proxies_test, a_watch_that_falls_behind_the_history_is_told_to_list_again) {
  start();
  to = cache_of(open("n1", {.history_max = 4}), "pods");
  auto from = listed();
  ASSERT_TRUE(watch(1, from, 1));
  for (int i = 0; i < 10; ++i)
    put(pods, "a", "p" + std::to_string(i), on("n1"));
  receive();
  EXPECT_EQ(batches.size(), 1u);
  grant(1, 1);
  ASSERT_EQ(batches.size(), 2u);
  EXPECT_EQ(batches[1]->ended, event_batch::end::expired);
  EXPECT_FALSE(watch(2, from));
  EXPECT_EQ(code_of(error), errc::compacted);
}

TEST_F(proxies_test, a_cancelled_watch_gets_nothing_and_too_many_end_the_oldest) {
  start();
  to = cache_of(open("n1", {.watches_max = 2}), "pods");
  auto from = listed();
  ASSERT_TRUE(watch(1, from));
  self->send(caf::actor_cast<caf::actor>(to), cancel_atom::value, std::uint64_t{1}, caf::actor_cast<caf::actor>(self));
  put(pods, "a", "p", on("n1"));
  receive();
  EXPECT_TRUE(batches.empty());
  from = listed();
  for (std::uint64_t id : {2, 3, 4})
    EXPECT_TRUE(watch(id, from));
  receive();
  ASSERT_EQ(batches.size(), 1u);
  EXPECT_EQ(batches[0]->id, 2u);
  EXPECT_EQ(batches[0]->ended, event_batch::end::expired);
}

TEST_F(proxies_test, a_node_has_a_limited_number_of_requests_for_one_cache) {
  start();
  put(pods, "a", "p", on("n1"));
  to = cache_of(open("n1", {.reads_max = 1}), "pods");
  const auto rejected = std::make_shared<int>(0);
  own(sys.spawn([this, rejected](caf::event_based_actor* node) {
    for (int i = 0; i < 100; ++i)
      node->request(to, 1min, list_atom::value, share(watch_cache::list_query{.at_least = 0}))
          .then([](const shared<watch_cache::list_result>&) {},
                [rejected](caf::error& e) { *rejected += static_cast<int>(code_of(e) == errc::overloaded); });
  }));
  while (!sched.jobs.empty()) { // The proxy runs whenever it can, so the cache behind it is the slow one.
    sched.prioritize(to);
    sched.run_once();
  }
  EXPECT_EQ(*rejected, 100 - 16);
  EXPECT_EQ(names(to), list{"a/p"});
}

TEST_F(proxies_test, a_watch_cannot_keep_a_huge_name) {
  start();
  to = cache_of(open("n1"), "pods");
  const watch_cache::watch_query query{.where = {"a", std::string(5000, 'x')}, .after = listed()};
  EXPECT_FALSE(ask<std::int64_t>(to, watch_atom::value, share(query), caf::actor_cast<caf::actor>(self)));
  EXPECT_EQ(code_of(error), errc::invalid_argument);
}

TEST_F(proxies_test, what_no_reader_would_send_is_refused_or_ignored) {
  start();
  put(pods, "a", "p", on("n1"));
  to = cache_of(open("n1"), "pods");
  auto me = caf::actor_cast<caf::actor>(self);
  EXPECT_FALSE(ask<std::int64_t>(to, watch_atom::value, shared<watch_cache::watch_query>{}, me));
  EXPECT_EQ(code_of(error), errc::invalid_argument);
  EXPECT_FALSE(ask<std::int64_t>(to, watch_atom::value, share(watch_cache::watch_query{}), caf::actor{}));
  EXPECT_EQ(code_of(error), errc::invalid_argument);
  EXPECT_FALSE(ask<shared<watch_cache::list_result>>(to, list_atom::value, shared<watch_cache::list_query>{}));
  EXPECT_EQ(code_of(error), errc::invalid_argument);
  auto any = caf::actor_cast<caf::actor>(to);
  // From nobody: a subscriber must be where the message comes from.
  actors::notify(any, watch_atom::value, share(watch_cache::watch_query{}), me);
  actors::notify(any, credit_atom::value, std::uint64_t{0}, caf::actor{}, std::uint32_t{1});
  actors::notify(any, event_atom::value, shared<store::event_batch>{});
  actors::notify(any, peer_atom::value, std::string("informer/pods"), caf::strong_actor_ptr{});
  actors::notify(any, tick_atom::value);
  actors::notify(any, changed_atom::value, shared<informer::update>{});
  receive();
  EXPECT_TRUE(batches.empty());
  EXPECT_EQ(names(to), list{"a/p"});
}

TEST_F(proxies_test, a_proxy_takes_its_filtered_cache_along) {
  start();
  auto api = open("n1");
  for (auto& [role, player] : api)
    caf::anon_send_exit(caf::actor_cast<caf::actor>(player), caf::exit_reason::user_shutdown);
  run();
  for (auto& row : probe_table::instance().rows())
    EXPECT_TRUE(row.name != filtered_cache_state::name && row.name != cache_proxy_state::name) << row.name;
}

/// Keeps its calls until it is told to answer the oldest.
using fake_api_actor = apiserver::apiserver_actor::extend<caf::reacts_to<tick_atom>>;

struct fake_api_state {
  static inline const char* name = "fake_api";
  std::vector<apiserver::call> calls;
  apiserver::reply response;
  std::deque<caf::typed_response_promise<shared<apiserver::reply>>> open;
};

struct api_proxy_test : node_api_fixture {
  using fake_pointer = stateful<fake_api_state, fake_api_actor::base>*;
  fake_pointer fake = nullptr;
  fake_api_actor api;
  apiserver::apiserver_actor entrance;

  static granted_components granted(std::string_view components) {
    using policies::cluster::component_set;
    return std::make_shared<std::atomic<component_set>>(policies::cluster::known_components(components));
  }
  void start_api() {
    api = own(sys.spawn([this](fake_pointer s) -> fake_api_actor::behavior_type {
      fake = s;
      return {[s](call_atom, const shared<apiserver::call>& c) {
                s->state.calls.push_back(*c);
                s->state.open.push_back(s->make_response_promise<shared<apiserver::reply>>());
                return s->state.open.back();
              },
              [s](tick_atom) {
                s->state.open.front().deliver(share(apiserver::reply(s->state.response)));
                s->state.open.pop_front();
              }};
    }));
    actors::notify(dir, offer_atom::value, std::string("apiserver"), caf::actor_cast<caf::strong_actor_ptr>(api));
    run();
  }
  void send(const shared<apiserver::call>& c) {
    self->send(caf::actor_cast<caf::actor>(entrance), call_atom::value, c);
    run();
  }
  void answer() {
    actors::notify(api, tick_atom::value);
    run();
  }
  int code() {
    int out = 0;
    self->receive([&](shared<apiserver::reply>& r) { out = r->code; }, caf::after(0ms) >> [] {});
    return out;
  }
  ~api_proxy_test() override {
    api = nullptr;
    entrance = nullptr;
  }
};

TEST_F(api_proxy_test, a_call_carries_the_nodes_identity_whatever_it_brings) {
  start_api();
  entrance = own(sys.spawn(api_proxy, std::string("n1"), granted("worker"), node_api_config{}, dir));
  send(apiserver::list(apiserver::admin(), {"", "v1", "secrets"}));
  ASSERT_EQ(fake->state.calls.size(), 1u);
  EXPECT_EQ(fake->state.calls[0].who.name, "system:node:n1");
  EXPECT_EQ(fake->state.calls[0].who.groups, (std::vector<std::string>{"system:nodes", "system:authenticated"}));
  EXPECT_EQ(fake->state.calls[0].resource, "secrets");
  answer();
  EXPECT_EQ(code(), 200);
}

TEST_F(api_proxy_test, a_host_acts_only_as_the_users_of_its_components) {
  start_api();
  const auto seen_as = [&](std::string_view components, const std::string& claimed) {
    entrance = own(sys.spawn(api_proxy, std::string("n1"), granted(components), node_api_config{}, dir));
    send(apiserver::list({claimed, "", {"system:masters"}, {}}, {"", "v1", "secrets"}));
    answer();
    EXPECT_EQ(code(), 200);
    const auto& who = fake->state.calls.back().who;
    EXPECT_EQ(std::ranges::count(who.groups, "system:masters"), 0);
    return who.name;
  };
  EXPECT_EQ(seen_as("scheduler", "system:kube-scheduler"), "system:kube-scheduler");
  EXPECT_EQ(seen_as("scheduler", "system:kube-controller-manager"), "troupe:host:n1");
  EXPECT_EQ(seen_as("scheduler", "system:node:n1"), "troupe:host:n1");
  EXPECT_EQ(seen_as("dns", ""), "troupe:host:n1");
  EXPECT_EQ(seen_as("worker", "system:kube-scheduler"), "system:node:n1");
}

TEST_F(api_proxy_test, no_response_exceeds_the_frame_limit_of_a_link) {
  start_api();
  entrance = own(sys.spawn(api_proxy, std::string("n1"), granted("controller-manager"), node_api_config{}, dir));
  const object_handle large(api::object::parse(R"({"data":")" + std::string(1'000'000, 'x') + R"("})"));
  fake->state.response.items.assign(70, large);
  auto request = *apiserver::list(apiserver::admin(), {"", "v1", "configmaps"});
  send(share(apiserver::call(request)));
  answer();
  EXPECT_EQ(code(), 400);
  request.what = apiserver::verb::remove_collection;
  send(share(std::move(request)));
  answer();
  bool is_empty = false;
  self->receive([&](shared<apiserver::reply>& r) { is_empty = r->ok() && r->items.empty(); }, caf::after(0ms) >> [] {});
  EXPECT_TRUE(is_empty);
}

TEST_F(api_proxy_test, calls_under_way_are_bounded) {
  start_api();
  entrance = own(sys.spawn(api_proxy, std::string("n1"), granted("worker"), node_api_config{.calls_max = 2}, dir));
  auto c = apiserver::list(apiserver::admin(), {"", "v1", "pods"});
  for (int i = 0; i < 3; ++i)
    send(c);
  EXPECT_EQ(code(), 429);
  EXPECT_EQ(ask<std::string>(entrance, inspect_atom::value),
            std::string(R"({"node":"n1","apiServer":true,"callsUnderWay":2})"));
  EXPECT_EQ(fake->state.calls.size(), 2u);
  answer();
  EXPECT_EQ(code(), 200);
  send(c);
  EXPECT_EQ(fake->state.calls.size(), 3u);
  send({});
  EXPECT_EQ(code(), 400);
}

TEST_F(api_proxy_test, large_calls_are_bounded_in_bytes_and_leave_room_for_small_ones) {
  start_api();
  entrance = own(sys.spawn(api_proxy, std::string("n1"), granted("worker"), node_api_config{.call_bytes_max = 1}, dir));
  const auto small = apiserver::list(apiserver::admin(), {"", "v1", "pods"});
  auto large = *small;
  large.body.assign(20'000, ' ');
  send(share(large));
  send(share(large));
  EXPECT_EQ(code(), 429);
  send(small);
  EXPECT_EQ(fake->state.calls.size(), 2u);
}

TEST_F(api_proxy_test, an_api_server_that_ends_is_looked_for_again) {
  start_api();
  entrance = own(sys.spawn(api_proxy, std::string("n1"), granted("worker"), node_api_config{}, dir));
  auto c = apiserver::list(apiserver::admin(), {"", "v1", "pods"});
  send(c);
  kill(caf::actor_cast<caf::actor>(api));
  pass(21s);
  EXPECT_EQ(code(), 504);
  start_api();
  send(c);
  ASSERT_EQ(fake->state.calls.size(), 1u);
  answer();
  EXPECT_EQ(code(), 200);
}

TEST_F(api_proxy_test, an_object_is_passed_on_as_a_body_that_the_server_decodes) {
  start_api();
  entrance = own(sys.spawn(api_proxy, std::string("n1"), granted("worker"), node_api_config{}, dir));
  const auto body = api::json::parse(R"({"metadata":{"name":"n1"},"spec":{"unschedulable":"yes"}})").as_object();
  send(apiserver::create(apiserver::admin(), {"", "v1", "nodes"}, body));
  ASSERT_EQ(fake->state.calls.size(), 1u);
  EXPECT_FALSE(fake->state.calls[0].object);
  EXPECT_EQ(fake->state.calls[0].content_type, "application/json");
  EXPECT_NE(fake->state.calls[0].body.find(R"("unschedulable":"yes")"), std::string::npos);
  answer();
}

TEST_F(api_proxy_test, a_call_that_http_cannot_express_is_rejected) {
  using apiserver::verb;
  start_api();
  entrance = own(sys.spawn(api_proxy, std::string("n1"), granted("worker"), node_api_config{}, dir));
  const auto code_with = [&](verb method, std::string apiserver::call::*field, const std::string& value) {
    auto request = *apiserver::list(apiserver::admin(), {"", "v1", "nodes"});
    request.what = method;
    request.*field = value;
    send(share(std::move(request)));
    return code();
  };
  for (const auto method : {verb::list, verb::create, verb::remove_collection, static_cast<verb>(200)})
    EXPECT_EQ(code_with(method, &apiserver::call::name, "n1"), 400);
  EXPECT_EQ(code_with(verb::list, &apiserver::call::ns, "a/b"), 400);
  EXPECT_EQ(code_with(verb::patch, &apiserver::call::content_type, "a\r\nb: c"), 400);
  EXPECT_EQ(code_with(verb::create, &apiserver::call::body, std::string(std::size_t{4} << 20, ' ')), 413);
  EXPECT_TRUE(fake->state.calls.empty());
}

TEST_F(api_proxy_test, a_call_must_name_the_object_and_resource_that_it_targets) {
  using apiserver::verb;
  start_api();
  entrance = own(sys.spawn(api_proxy, std::string("n1"), granted("worker"), node_api_config{}, dir));
  const auto code_without_name = [&](verb method, const std::string& resource, const std::string& subresource) {
    auto request = *apiserver::list(apiserver::admin(), {"example.com", "v1", resource});
    request.what = method;
    request.subresource = subresource;
    send(share(std::move(request)));
    return code();
  };
  for (const auto method : {verb::get, verb::update, verb::patch, verb::remove})
    EXPECT_EQ(code_without_name(method, "widgets", ""), 400);
  for (const auto method : {verb::list, verb::create, verb::remove_collection})
    EXPECT_EQ(code_without_name(method, "widgets", "status"), 400);
  EXPECT_EQ(code_without_name(verb::list, "", ""), 400);
  EXPECT_TRUE(fake->state.calls.empty());
}

/// Uses the real API server.
struct link_call_test : api_fixture {
  void add(const apiserver::resource_path& type, const std::string& document) {
    const auto response = call(apiserver::create(apiserver::admin(), type, object(document)));
    EXPECT_EQ(response.code, 201) << response.message();
  }
  /// Sends all later calls through the API proxy of the worker n1.
  void become_worker() {
    pass(100ms);
    api = own(sys.spawn(api_proxy, std::string("n1"), api_proxy_test::granted("worker"), node_api_config{}, dir));
  }
};

TEST_F(link_call_test, a_named_list_of_secrets_returns_no_other_secret) {
  const apiserver::resource_path secret_type{"", "v1", "secrets"};
  start_api();
  add(secret_type, R"({"metadata":{"namespace":"a","name":"own"}})");
  add(secret_type, R"({"metadata":{"namespace":"a","name":"other"}})");
  add({"", "v1", "serviceaccounts"}, R"({"metadata":{"namespace":"a","name":"default"}})");
  add(pods, R"({"metadata":{"namespace":"a","name":"p"},"spec":{"nodeName":"n1",
    "containers":[{"name":"c","image":"i"}],"volumes":[{"name":"v","secret":{"secretName":"own"}}]}})");
  auto request = *apiserver::list(apiserver::admin(), secret_type, "a");
  const auto everything = call(share(apiserver::call(request)));
  ASSERT_EQ(everything.items.size(), 2u);
  become_worker();

  // A list at an exact revision reads from the store instead of the cache.
  request.query["resourceVersion"] = std::to_string(everything.revision);
  request.query["resourceVersionMatch"] = "Exact";
  request.name = "own";
  const auto named = call(share(apiserver::call(request)));
  EXPECT_EQ(named.code, 400);
  EXPECT_TRUE(named.items.empty());

  request.name.clear();
  request.query["fieldSelector"] = "metadata.name=own";
  const auto selected = call(share(std::move(request)));
  ASSERT_EQ(selected.items.size(), 1u) << selected.message();
  EXPECT_EQ(selected.items.front()->name(), "own");
}

TEST_F(link_call_test, a_role_binding_grants_nothing_for_cluster_scoped_types) {
  start_api();
  add({"rbac.authorization.k8s.io", "v1", "roles"}, R"({"metadata":{"namespace":"a","name":"all"},
    "rules":[{"verbs":["*"],"apiGroups":["*"],"resources":["*"]}]})");
  add({"rbac.authorization.k8s.io", "v1", "rolebindings"}, R"({"metadata":{"namespace":"a","name":"all"},
    "roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"all"},
    "subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"Group","name":"system:nodes"}]})");
  become_worker();
  const auto caller = apiserver::node("n1");
  EXPECT_EQ(call(apiserver::list(caller, config_maps, "a")).code, 200);
  EXPECT_EQ(call(apiserver::list(caller, namespaces, "a")).code, 403);
  const auto labels = object(R"({"metadata":{"labels":{"changed":"true"}}})");
  EXPECT_EQ(call(apiserver::merge_patch(caller, namespaces, {"a", "default"}, labels)).code, 403);
}

} // namespace
} // namespace troupe::actors::node_api
