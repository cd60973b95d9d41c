#include "actors/apiserver/outbound/messages.hpp"
#include "actors/controller_manager/garbage.hpp"
#include "actors/framework/directory/client.hpp"
#include "tests/support/api_fixture.hpp"

namespace troupe::actors::controller {
namespace {

using namespace std::chrono_literals;

/// The API service x.io/v1 has at most one object, the Thing a/t.
struct remote_objects_test : api_fixture {
  void SetUp() override {
    start_api();
    const auto server = own(sys.spawn([this]() -> caf::behavior {
      return {[this](call_atom, const outbound::call& sent) { return respond(sent.request); }};
    }));
    directory::offer(dir, roles::outbound_calls, server);
    const auto service =
        api::object::parse(R"({"metadata":{"name":"v1.x.io"},"spec":{"group":"x.io","version":"v1"}})");
    const auto resources = std::make_shared<const api::json::object>(object(
        R"({"resources":[{"name":"things","kind":"Thing","namespaced":true,"verbs":["get","list","watch","delete"]}]})"));
    env->serve(policies::schema::registry::extended({.remote = {{service, resources}}}));
    own(sys.spawn(garbage_collector, env, dir, controller_config{}));
    pass(3s);
  }
  outbound::answer respond(const net::http::client_request& request) {
    if (outage.status != 0) return outage;
    if (request.target.find("/things?") != std::string::npos) return {200, R"({"items":[)" + thing + "]}"};
    if (thing.empty()) return {404, R"({"kind":"Status","message":"things.x.io \"t\" not found"})"};
    if (request.method == "PATCH") set_thing("t", "");
    return {200, request.method == "DELETE" ? std::exchange(thing, {}) : thing};
  }
  void set_thing(const std::string& uid, const std::string& owner_uid) {
    const auto owner = R"({"apiVersion":"v1","kind":"ConfigMap","name":"c","uid":")" + owner_uid + "\"}";
    thing = R"({"metadata":{"name":"t","namespace":"a","uid":")" + uid + R"(","ownerReferences":[)" +
            (owner_uid.empty() ? "" : owner) + "]}}";
  }
  std::string create_map(const std::string& owner = "") {
    const auto body = object(R"({"metadata":{"name":"c","namespace":"a","ownerReferences":[)" + owner + "]}}");
    return std::string(call(apiserver::create(apiserver::admin(), config_maps, body)).object->uid());
  }
  void delete_map(std::string_view policy) {
    call(apiserver::remove(apiserver::admin(), config_maps, {"a", "c"}, {{"propagationPolicy", policy}}));
    pass(1s);
  }
  bool has_map() { return call(apiserver::get(apiserver::admin(), config_maps, {"a", "c"})).ok(); }

  const std::string owned_by_thing = R"({"apiVersion":"x.io/v1","kind":"Thing","name":"t","uid":"t"})";
  std::string thing;
  outbound::answer outage;
};

TEST_F(remote_objects_test, deletes_the_dependent_of_a_recreated_owner) {
  set_thing("t", "");
  create_map(owned_by_thing);
  pass(31s);
  EXPECT_TRUE(has_map());
  set_thing("successor", "");
  pass(31s);
  EXPECT_FALSE(has_map());
}

TEST_F(remote_objects_test, reports_an_unknown_resource_and_keeps_its_dependents) {
  outage = {404, api::json::serialize(api::unknown_resource().document())};
  create_map(owned_by_thing);
  pass(200s);
  EXPECT_TRUE(has_map());
  EXPECT_EQ(std::ranges::count(health::problems_of(sys), "APIServiceListFailing", &health::listed_problem::reason), 1);
  outage = {};
  pass(31s);
  EXPECT_FALSE(has_map());
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(remote_objects_test, keeps_a_dependent_that_was_released_after_the_last_list) {
  set_thing("t", create_map());
  pass(31s);
  set_thing("t", "");
  delete_map("Background");
  EXPECT_NE(thing, "");
}

TEST_F(remote_objects_test, orphaning_waits_for_an_unavailable_service) {
  set_thing("t", create_map());
  outage = {503};
  delete_map("Orphan");
  pass(40s);
  EXPECT_TRUE(has_map());
  outage = {};
  pass(62s);
  EXPECT_FALSE(has_map());
  EXPECT_NE(thing, "");
}

TEST_F(remote_objects_test, a_foreground_deletion_ignores_an_unavailable_service) {
  create_map();
  outage = {503};
  pass(31s);
  delete_map("Foreground");
  EXPECT_FALSE(has_map());
}

TEST_F(remote_objects_test, a_duplicate_uid_does_not_replace_a_stored_object) {
  set_thing(create_map(), "");
  pass(31s);
  delete_map("Orphan");
  EXPECT_FALSE(has_map());
}

} // namespace
} // namespace troupe::actors::controller
