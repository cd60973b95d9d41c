#include "actors/controller_manager/bindings.hpp"
#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

using namespace std::chrono_literals;
const resource_path quotas{"", "v1", "resourcequotas"}, ranges{"", "v1", "limitranges"};

struct charge_test : api_fixture {
  void start_counting(const std::string& hard) {
    start_api();
    own(sys.spawn(controller::controller, controller::resource_quota(), env, dir, controller::controller_config{}));
    own(sys.spawn(controller::controller, controller::service_account(), env, dir, controller::controller_config{}));
    pass(500ms);
    auto made = call(
        create(admin(), quotas, object(R"({"metadata":{"namespace":"a","name":"q"},"spec":{"hard":)" + hard + "}}")));
    ASSERT_EQ(made.code, 201) << made.message();
    pass(1s);
  }
  std::string used(const char* what) {
    auto quota = call(get(admin(), quotas, {"a", "q"}));
    return std::string(api::string_at(quota.object->status(), {"used", what}));
  }
  static std::string pod(const std::string& name, const std::string& resources = "{}") {
    return R"({"metadata":{"namespace":"a","name":")" + name +
           R"("},"spec":{"containers":[{"name":"m","image":"i:1","resources":)" + resources + "}]}}";
  }
};

TEST_F(charge_test, a_write_past_the_limit_is_refused_and_a_removal_makes_room) {
  start_counting(R"({"pods":"1"})");
  EXPECT_EQ(used("pods"), "0");
  ASSERT_EQ(call(create(admin(), pods, object(pod("x")))).code, 201);
  EXPECT_EQ(used("pods"), "1") << "charged by the creation itself";
  auto refused = call(create(admin(), pods, object(pod("y"))));
  EXPECT_EQ(refused.code, 403);
  EXPECT_EQ(refused.message(),
            "pods \"y\" is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1");
  ASSERT_EQ(call(remove(admin(), pods, {"a", "x"})).code, 200);
  pass(2s);
  EXPECT_EQ(used("pods"), "0");
  EXPECT_EQ(call(create(admin(), pods, object(pod("y")))).code, 201);
}

TEST_F(charge_test, concurrent_creations_stop_exactly_at_the_limit) {
  start_counting(R"({"configmaps":"11"})");
  pass(1s);
  int before = std::stoi(used("configmaps"));
  constexpr int count = 40;
  for (int i = 0; i < count; ++i)
    self->send(
        caf::actor_cast<caf::actor>(api), call_atom::value,
        create(admin(), config_maps, object(R"({"metadata":{"namespace":"a","name":"c)" + std::to_string(i) + "\"}}")));
  pass(3s);
  int made = 0, refused = 0;
  for (int i = 0; i < count; ++i)
    self->receive(
      [&](shared<reply>& r) {
        made += r->code == 201;
        refused += r->code == 403;
      },
      caf::after(0ms) >> [] { FAIL() << "no answer"; });
  EXPECT_EQ(before + made, 11);
  EXPECT_EQ(made + refused, count);
  EXPECT_EQ(used("configmaps"), "11");
}

TEST_F(charge_test, a_resize_is_charged_and_bounded) {
  start_counting(R"({"cpu":"800m"})");
  ASSERT_EQ(call(create(admin(), ranges, object(R"({"metadata":{"namespace":"a","name":"l"},"spec":{"limits":[
    {"type":"Container","min":{"cpu":"50m"}}]}})"))).code, 201);
  pass(1s);
  auto sized = [](const std::string& cpu) { return pod("x", R"({"requests":{"cpu":")" + cpu + R"("}})"); };
  ASSERT_EQ(call(create(admin(), pods, object(sized("300m")))).code, 201);
  auto resize = [&](const std::string& cpu) {
    auto body = call(get(admin(), pods, {"a", "x"})).object->body();
    body.at("spec").at("containers").at(0).at("resources").at("requests").at("cpu") = cpu;
    return call(update(admin(), pods, std::move(body), "resize"));
  };
  EXPECT_EQ(resize("900m").message(),
            "pods \"x\" is forbidden: exceeded quota: q, requested: cpu=600m, used: cpu=300m, limited: cpu=800m");
  EXPECT_EQ(resize("10m").message(),
            "pods \"x\" is forbidden: minimum cpu usage per Container is 50m, but request is 10m");
  EXPECT_EQ(resize("800m").code, 200);
  EXPECT_EQ(used("cpu"), "800m");
  EXPECT_EQ(resize("100m").code, 200);
  pass(2s);
  EXPECT_EQ(used("cpu"), "100m");
}

TEST_F(charge_test, a_deadline_moves_a_pod_to_the_terminating_scope) {
  start_counting(R"({"pods":"2"},"scopes":["NotTerminating"])");
  ASSERT_EQ(call(create(admin(), quotas, object(R"({"metadata":{"namespace":"a","name":"t"},"spec":{"hard":{"pods":"1"},
    "scopeSelector":{"matchExpressions":[{"scopeName":"Terminating","operator":"Exists"}]}}})"))).code, 201);
  pass(1s);
  for (auto* name : {"x", "y"}) ASSERT_EQ(call(create(admin(), pods, object(pod(name)))).code, 201);
  auto set_deadline = [&](const char* name) {
    auto body = call(get(admin(), pods, {"a", name})).object->body();
    body.at("spec").as_object()["activeDeadlineSeconds"] = 3600;
    return call(update(admin(), pods, std::move(body)));
  };
  EXPECT_EQ(set_deadline("x").code, 200);
  EXPECT_EQ(set_deadline("y").message(),
            "pods \"y\" is forbidden: exceeded quota: t, requested: pods=1, used: pods=1, limited: pods=1");
  pass(2s);
  EXPECT_EQ(used("pods"), "1");
}

TEST_F(charge_test, a_dry_run_is_checked_but_not_charged) {
  start_counting(R"({"pods":"1"})");
  auto dry = [&](const std::string& name) {
    auto c = *create(admin(), pods, object(pod(name)));
    c.query["dryRun"] = "All";
    return call(share(std::move(c)));
  };
  EXPECT_EQ(dry("x").code, 201);
  EXPECT_EQ(used("pods"), "0");
  ASSERT_EQ(call(create(admin(), pods, object(pod("x")))).code, 201);
  EXPECT_EQ(dry("y").code, 403);
}

TEST_F(charge_test, a_name_that_is_taken_is_said_so_and_costs_nothing) {
  start_counting(R"({"pods":"5"})");
  ASSERT_EQ(call(create(admin(), pods, object(pod("x")))).code, 201);
  EXPECT_EQ(call(create(admin(), pods, object(pod("x")))).reason(), "AlreadyExists");
  EXPECT_EQ(used("pods"), "1");
}

TEST_F(charge_test, services_are_charged_for_the_ports_that_an_update_adds) {
  start_counting(R"({"services.nodeports":"1"})");
  ASSERT_EQ(call(create(admin(), services,
                        object(R"({"metadata":{"namespace":"a","name":"s"},"spec":{"ports":[{"port":80}]}})")))
                .code,
            201);
  ASSERT_EQ(call(merge_patch(admin(), services, {"a", "s"}, object(R"({"spec":{"type":"NodePort"}})"))).code, 200);
  EXPECT_EQ(used("services.nodeports"), "1");
  auto more = call(merge_patch(admin(), services, {"a", "s"},
                               object(R"({"spec":{"ports":[{"name":"x","port":80},{"name":"y","port":81}]}})")));
  EXPECT_EQ(more.code, 403) << more.message();
}

TEST_F(charge_test, limit_ranges_set_defaults_and_limits) {
  start_api();
  own(sys.spawn(controller::controller, controller::service_account(), env, dir, controller::controller_config{}));
  pass(500ms);
  auto made = call(
      create(admin(), ranges, object(R"({"metadata":{"namespace":"a","name":"l"},"spec":{"limits":[{"type":"Container",
    "default":{"cpu":"500m"},"defaultRequest":{"cpu":"100m"},"max":{"cpu":"1"}}]}})")));
  ASSERT_EQ(made.code, 201) << made.message();
  pass(100ms);
  auto plain = call(create(admin(), pods, object(pod("x"))));
  ASSERT_EQ(plain.code, 201) << plain.message();
  auto& container = api::array_at(plain.object->spec(), {"containers"})->front();
  EXPECT_EQ(api::string_at(container, {"resources", "limits", "cpu"}), "500m");
  EXPECT_EQ(api::string_at(container, {"resources", "requests", "cpu"}), "100m");
  auto large = call(create(admin(), pods, object(pod("y", R"({"limits":{"cpu":"2"}})"))));
  EXPECT_EQ(large.code, 403);
  EXPECT_EQ(large.message(), "pods \"y\" is forbidden: maximum cpu usage per Container is 1, but limit is 2");
}

} // namespace
} // namespace troupe::actors::apiserver
