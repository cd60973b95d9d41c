#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

struct pool_test : api_fixture {
  reply make(const std::string& name, const std::string& more = {}) {
    return call(create(
        admin(), config_maps,
        object(R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"namespace":"a",)" + name + "}" + more + "}")));
  }
};

TEST_F(pool_test, what_was_created_can_be_read_at_once) {
  start_api();
  auto made = make(R"("name":"x")", R"(,"data":{"k":"1"})");
  ASSERT_EQ(made.code, 201) << made.message();
  auto read = call(get(admin(), config_maps, {"a", "x"}));
  ASSERT_EQ(read.code, 200);
  EXPECT_EQ(api::string_at(read.object->body(), {"data", "k"}), "1");
  EXPECT_EQ(read.object->revision(), made.object->revision());
}

TEST_F(pool_test, failures_are_replies_with_kubernetes_words) {
  start_api();
  make(R"("name":"x")");
  EXPECT_EQ(make(R"("name":"x")").message(), "configmaps \"x\" already exists");
  EXPECT_EQ(call(get(admin(), config_maps, {"a", "none"})).message(), "configmaps \"none\" not found");
  EXPECT_EQ(call(create(admin(), config_maps, object(R"({"metadata":{"name":"x","namespace":"nowhere"}})"))).message(),
            "namespaces \"nowhere\" not found");
  EXPECT_EQ(call(get(admin(), {"", "v1", "nonsense"}, {"a", "x"})).code, 404);
}

TEST_F(pool_test, a_stale_update_conflicts_and_an_unversioned_one_wins) {
  start_api();
  auto first = make(R"("name":"x")");
  auto document = api::json::object(first.object->body());
  document["data"] = {{"k", "2"}};
  ASSERT_EQ(call(update(admin(), config_maps, document)).code, 200);
  document["data"] = {{"k", "3"}};
  auto stale = call(update(admin(), config_maps, document));
  EXPECT_EQ(stale.code, 409);
  EXPECT_EQ(stale.reason(), "Conflict");
  api::erase_at(document, {"metadata", "resourceVersion"});
  EXPECT_EQ(call(update(admin(), config_maps, document)).code, 200);
}

TEST_F(pool_test, writes_of_one_object_queue_up_instead_of_colliding) {
  start_api();
  make(R"("name":"x")");
  constexpr int writers = 20;
  for (int i = 0; i < writers; ++i) {
    auto patch = object(R"({"data":{"k)" + std::to_string(i) + R"(":"v"}})");
    self->send(caf::actor_cast<caf::actor>(api), call_atom::value,
               merge_patch(admin(), config_maps, {"a", "x"}, patch));
  }
  pass(std::chrono::milliseconds(500));
  for (int i = 0; i < writers; ++i)
    self->receive([](shared<reply>& r) { EXPECT_EQ(r->code, 200) << r->message(); },
                  caf::after(std::chrono::milliseconds(0)) >> [] { FAIL(); });
  auto all = call(get(admin(), config_maps, {"a", "x"}));
  EXPECT_EQ(api::object_at(all.object->body(), {"data"})->size(), static_cast<std::size_t>(writers))
      << "no update was lost";
}

TEST_F(pool_test, a_flood_from_nodes_leaves_room_for_the_control_plane) {
  start_api();
  // All of these requests are about one object, so they reach one worker before the first of them ends.
  const auto send = [&](const user& who) {
    self->send(caf::actor_cast<caf::actor>(api), call_atom::value,
               merge_patch(who, {"", "v1", "nodes"}, {"", "n1"}, object(R"({"status":{}})"), "status"));
  };
  for (std::size_t i = 0; i < context->waiting_max; ++i)
    send(node("n1"));
  send(admin());
  run();
  std::size_t rejected = 0;
  for (std::size_t i = 0; i <= context->waiting_max; ++i)
    self->receive([&](shared<reply>& r) { rejected += r->code == 429; });
  EXPECT_EQ(rejected, context->waiting_max / 4);
}

TEST_F(pool_test, pages_of_a_list_show_one_revision) {
  start_api();
  for (int i = 0; i < 5; ++i) make(R"("name":"x)" + std::to_string(i) + "\"");
  auto page = *list(admin(), config_maps, "a");
  page.query["limit"] = "2";
  std::vector<std::string> names;
  std::int64_t revision = 0;
  for (int pages = 0; pages < 5; ++pages) {
    auto r = call(share(apiserver::call(page)));
    ASSERT_EQ(r.code, 200) << r.message();
    EXPECT_EQ(r.remaining, std::max(0, 3 - 2 * pages));
    if (pages == 0) {
      revision = r.revision;
      make(R"("name":"x0later")"); // Between the pages: must not show.
    }
    EXPECT_EQ(r.revision, revision);
    for (auto& item : r.items) names.emplace_back(item->name());
    if (r.continue_token.empty()) break;
    page.query["continue"] = r.continue_token;
  }
  EXPECT_EQ(names, (std::vector<std::string>{"x0", "x1", "x2", "x3", "x4"}));
}

TEST_F(pool_test, pages_of_a_selection_skip_what_is_not_selected) {
  start_api();
  for (int i = 0; i < 7; ++i) {
    auto number = std::to_string(i);
    make(R"("name":"x)" + number + R"(","labels":{"odd":")" + std::to_string(i % 2) + "\"}");
  }
  auto page = *list(admin(), config_maps, "a");
  page.query = {{"limit", "1"}, {"labelSelector", "odd=1"}};
  std::string names;
  for (int pages = 0; pages < 7; ++pages) {
    auto r = call(share(apiserver::call(page)));
    ASSERT_EQ(r.code, 200) << r.message();
    EXPECT_EQ(r.remaining, 0) << "not known with a selector";
    for (auto& item : r.items) names += item->name();
    if (r.continue_token.empty()) break;
    page.query["continue"] = r.continue_token;
  }
  EXPECT_EQ(names, "x1x3x5");
}

TEST_F(pool_test, a_finalizer_holds_an_object_until_it_is_taken_away) {
  start_api();
  make(R"("name":"x","finalizers":["a.b/c"])");
  EXPECT_EQ(call(remove(admin(), config_maps, {"a", "x"})).code, 200);
  auto held = call(get(admin(), config_maps, {"a", "x"}));
  ASSERT_EQ(held.code, 200);
  EXPECT_TRUE(held.object->deleting());
  EXPECT_EQ(call(merge_patch(admin(), config_maps, {"a", "x"}, object(R"({"metadata":{"finalizers":null}})"))).code,
            200);
  EXPECT_EQ(call(get(admin(), config_maps, {"a", "x"})).code, 404);
}

TEST_F(pool_test, deletecollection_takes_what_the_selector_selects) {
  start_api();
  make(R"("name":"x","labels":{"kill":"me"})");
  make(R"("name":"y")");
  auto c = *list(admin(), config_maps, "a");
  c.what = verb::remove_collection;
  c.query["labelSelector"] = "kill=me";
  EXPECT_EQ(call(share(std::move(c))).items.size(), 1u);
  EXPECT_EQ(call(get(admin(), config_maps, {"a", "x"})).code, 404);
  EXPECT_EQ(call(get(admin(), config_maps, {"a", "y"})).code, 200);
}

TEST_F(pool_test, deletecollection_with_a_limit_takes_one_page) {
  start_api();
  for (auto* name : {"x", "y", "z"})
    make(R"("name":")" + std::string(name) + '"');
  auto c = *list(admin(), config_maps, "a");
  c.what = verb::remove_collection;
  c.query["limit"] = "2";
  auto r = call(share(std::move(c)));
  EXPECT_EQ(r.items.size(), 2u);
  EXPECT_EQ(r.remaining, 1);
  EXPECT_FALSE(r.continue_token.empty());
  EXPECT_EQ(call(list(admin(), config_maps, "a")).items.size(), 1u);
}

TEST_F(pool_test, options_of_a_deletion_are_of_that_kind) {
  start_api();
  make(R"("name":"x")");
  auto with = [&](std::string body) {
    auto c = *remove(admin(), config_maps, {"a", "x"});
    c.content_type = "application/json";
    c.body = std::move(body);
    return call(share(std::move(c)));
  };
  EXPECT_EQ(with(R"({"kind":"ConfigMap","apiVersion":"v1"})").code, 400);
  EXPECT_EQ(with(R"({"dryRun":"All"})").message(),
            "json: cannot unmarshal string into Go struct field DeleteOptions.dryRun of type []string");
  EXPECT_EQ(with(R"({"kind":"DeleteOptions","apiVersion":"apps/v1","dryRun":["All"]})").code, 200);
  EXPECT_EQ(with(R"({"kind":"DeleteOptions","apiVersion":"v1"})").code, 200);
}

struct throwing_authority final : token_authority {
  grant issue(const api::object&, const std::vector<std::string>&, std::int64_t, const api::json::object*, node_claim,
              api::time_point) const override {
    throw std::runtime_error("no key");
  }
  std::optional<token_identity> verify(std::string_view, const std::vector<std::string>&,
                                       api::time_point) const override {
    return std::nullopt;
  }
  std::string key_set() const override { return {}; }
  std::string issuer() const override { return {}; }
  std::string discovery_document() const override { return {}; }
};

TEST_F(pool_test, an_exception_fails_its_call_at_once_and_the_worker_is_replaced) {
  tokens = std::make_shared<throwing_authority>();
  start_api();
  const resource_path accounts{"", "v1", "serviceaccounts"};
  ASSERT_EQ(call(create(admin(), accounts, object(R"({"metadata":{"name":"x","namespace":"a"}})"))).code, 201);
  for (int i = 0; i < 3; ++i) { // More than there are workers.
    const auto request = create_subresource(admin(), accounts, {"a", "x"}, "token", object(R"({"spec":{}})"));
    EXPECT_FALSE(ask<shared<reply>>(api, call_atom::value, request));
    EXPECT_EQ(code_of(error), errc::unhandled_exception);
    pass(std::chrono::milliseconds(100));
  }
  EXPECT_EQ(call(get(admin(), accounts, {"a", "x"})).code, 200);
}

TEST_F(pool_test, a_dry_run_cannot_create_an_existing_object) {
  start_api();
  const auto real = create(admin(), config_maps, object(R"({"metadata":{"namespace":"a","name":"x"}})"));
  auto dry = *real;
  dry.query["dryRun"] = "All";
  ASSERT_EQ(call(real).code, 201);
  EXPECT_EQ(call(share(std::move(dry))).code, 409);
}

TEST_F(pool_test, a_dry_run_leaves_nothing) {
  start_api();
  auto c = *create(admin(), config_maps, object(R"({"metadata":{"namespace":"a","name":"x"}})"));
  c.query["dryRun"] = "All";
  EXPECT_EQ(call(share(std::move(c))).code, 201);
  EXPECT_EQ(call(get(admin(), config_maps, {"a", "x"})).code, 404);
}

} // namespace
} // namespace troupe::actors::apiserver
