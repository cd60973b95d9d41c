#include "actors/framework/base/send.hpp"
#include "policies/api/json.hpp"
#include "tests/actors/scheduler/fixture.hpp"
#include "tests/support/problems.hpp"

namespace troupe::actors::scheduler {
namespace {

namespace json = api::json;

/// Answers a write of a claim with what it was sent, at the next revision.
apiserver::apiserver_actor::behavior_type echoing_api(stateful<fake_api_state, apiserver::apiserver_actor::base>*,
                                                      api_log* log, std::map<std::string, api::object_ptr>* claims) {
  return {[=](call_atom, const shared<apiserver::call>& c) {
    log->calls.push_back(*c);
    apiserver::reply r;
    if (c->resource == "devicetaintrules") r.code = 403;
    if (c->resource == "resourceclaims")
      r.object = (*claims)[c->name] = api::object::make(c->object->body(), c->object->revision() + 1);
    return share(std::move(r));
  }};
}

/// A node with the devices "x" and "y", and the claims "a" and "b" for one each.
struct scheduler_devices_test : scheduler_test {
  void show(std::string resource, const api::object_ptr& object) {
    actors::notify(placer, changed_atom::value,
                   share(informer::update{{"resource.k8s.io", std::move(resource)}, false, 1, {{{}, object}}}));
    run();
  }
  static api::object_ptr object(const std::string& text) { return api::object::make(json::parse(text).as_object(), 1); }
  void SetUp() override {
    caf::anon_send_exit(server, caf::exit_reason::kill);
    server = sys.spawn(echoing_api, &log, &claims);
    start_empty();
    tell("nodes", {{{}, node("n1")}});
    if (serves_taint_rules) show("devicetaintrules", object(R"({"metadata":{"name":"unused"}})"));
    show("deviceclasses", object(R"({"metadata":{"name":"any"}})"));
    show("resourceslices", object(R"({"metadata":{"name":"s"},"spec":{"driver":"d","nodeName":"n1",
      "pool":{"name":"p","resourceSliceCount":1},"devices":[{"name":"x"},{"name":"y"}]}})"));
    for (std::string name : {"a", "b"})
      show("resourceclaims", object(R"({"metadata":{"namespace":"default","name":")" + name + R"("},
        "spec":{"devices":{"requests":[{"name":"r","exactly":{"deviceClassName":"any"}}]}}})"));
  }
  void add_user(const std::string& claim) {
    tell("pods",
         {{{}, pod(claim, R"({"resourceClaims":[{"name":"e","resourceClaimName":")" + claim + "\"}]}", claim)}});
  }
  std::string device_of(const std::string& claim) {
    auto& results = api::list_at(claims.at(claim)->status(), {"allocation", "devices", "results"});
    return results.empty() ? "" : std::string(api::string_at(results.front(), {"device"}));
  }
  std::map<std::string, api::object_ptr> claims; ///< as they were written
  bool serves_taint_rules = true;
};

TEST_F(scheduler_devices_test, pods_in_flight_get_different_devices_and_are_bound_when_their_claims_show) {
  add_user("a");
  add_user("b");
  EXPECT_EQ(device_of("a") + device_of("b"), "xy");
  EXPECT_TRUE(api::has_finalizer(claims["a"]->metadata(), policies::dra::finalizer));
  EXPECT_EQ(bindings(), strings{});
  show("resourceclaims", claims["b"]);
  EXPECT_EQ(bindings(), strings{"b->n1"});
}

TEST_F(scheduler_devices_test, a_device_that_an_earlier_leader_gave_away_meanwhile_is_given_back) {
  add_user("a");
  show("resourceclaims", object(R"({"metadata":{"namespace":"default","name":"late"},"status":{"allocation":{
    "devices":{"results":[{"driver":"d","pool":"p","device":"x"}]}}}})"));
  show("resourceclaims", claims["a"]);
  pass(std::chrono::seconds(2));
  EXPECT_EQ(device_of("a"), "");
  show("resourceclaims", claims["a"]);
  pass(std::chrono::seconds(4));
  EXPECT_EQ(device_of("a"), "y");
  EXPECT_EQ(bindings(), strings{});
  show("resourceclaims", claims["a"]);
  EXPECT_EQ(bindings(), strings{"a->n1"});
}

TEST_F(scheduler_devices_test, a_device_that_does_not_become_ready_is_released_after_the_timeout) {
  show("resourceslices", object(R"({"metadata":{"name":"s"},"spec":{"driver":"d","nodeName":"n1",
    "pool":{"name":"p","resourceSliceCount":1},"devices":[{"name":"x","bindingConditions":["Attached"]}]}})"));
  add_user("a");
  show("resourceclaims", claims["a"]);
  pass(std::chrono::minutes(9));
  EXPECT_EQ(messages("BindingConditionsPending").size(), 1U);
  EXPECT_EQ(device_of("a"), "x");
  pass(std::chrono::minutes(1));
  pass(std::chrono::seconds(2));
  EXPECT_NE(messages("FailedScheduling").at(0).find("device binding timeout"), std::string::npos);
  EXPECT_EQ(device_of("a"), "");
  EXPECT_EQ(bindings(), strings{});
}

struct scheduler_with_old_api_test : scheduler_devices_test {
  scheduler_with_old_api_test() { serves_taint_rules = false; }
};

TEST_F(scheduler_with_old_api_test, allocates_once_it_knows_that_there_are_no_taint_rules) {
  policies::schema::extensions older;
  auto& missing = older.custom.emplace_back(*env->types()->find_stored(policies::dra::taint_rules_type));
  missing.served = false;
  missing.verbs = {};
  env->serve(policies::schema::registry::extended(std::move(older)));
  add_user("a");
  EXPECT_TRUE(claims.empty());
  pass(std::chrono::seconds(2));
  pass(std::chrono::seconds(10));
  EXPECT_EQ(device_of("a"), "x");
  EXPECT_TRUE(lists_problem(sys, "DeviceTaintRulesUnavailable"));
}

TEST_F(scheduler_with_old_api_test, waits_for_taint_rules_that_are_served_but_unreadable) {
  add_user("a");
  pass(std::chrono::seconds(2));
  pass(std::chrono::minutes(1));
  EXPECT_TRUE(claims.empty());
  EXPECT_TRUE(lists_problem(sys, "DeviceTaintRulesUnavailable"));
  show("devicetaintrules", object(R"({"metadata":{"name":"unused"}})"));
  pass(std::chrono::seconds(10));
  EXPECT_EQ(device_of("a"), "x");
  EXPECT_FALSE(lists_problem(sys, "DeviceTaintRulesUnavailable"));
}

} // namespace
} // namespace troupe::actors::scheduler
