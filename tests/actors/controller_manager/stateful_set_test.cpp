#include "actors/controller_manager/bindings.hpp"
#include "tests/support/api_fixture.hpp"

namespace troupe::actors::controller {
namespace {

using namespace std::chrono_literals;
const apiserver::resource_path sets_path{"apps", "v1", "statefulsets"},
    history_path{"apps", "v1", "controllerrevisions"}, claims_path{"", "v1", "persistentvolumeclaims"};

struct stateful_set_test : api_fixture {
  void start(binding b) { own(sys.spawn(controller, std::move(b), env, dir, controller_config{})); }
  /// Starts everything, and a set of three pods with claims.
  void begin() {
    start_api();
    start(service_account());
    start(stateful_set());
    pass(500ms);
    auto made = call(apiserver::create(apiserver::admin(), sets_path, object(R"({"apiVersion":"apps/v1",
      "kind":"StatefulSet","metadata":{"name":"web","namespace":"a"},"spec":{"replicas":3,"serviceName":"peers",
      "podManagementPolicy":"Parallel","selector":{"matchLabels":{"x":"y"}},
      "template":{"metadata":{"labels":{"x":"y"}},"spec":{"containers":[{"name":"m","image":"i:1"}]}},
      "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],
      "resources":{"requests":{"storage":"1Gi"}}}}]}})")));
    ASSERT_EQ(made.code, 201) << made.message();
    pass(2s);
  }
  std::string names(const apiserver::resource_path& path) {
    std::string out;
    for (auto& o : call(apiserver::list(apiserver::admin(), path, "a")).items) out += std::string(o->name()) + " ";
    return out;
  }
};

TEST_F(stateful_set_test, the_server_takes_what_the_controller_makes) {
  begin();
  EXPECT_EQ(names(pods), "web-0 web-1 web-2 ");
  EXPECT_EQ(names(claims_path), "data-web-0 data-web-1 data-web-2 ");
  auto set = call(apiserver::get(apiserver::admin(), sets_path, {"a", "web"})).object;
  EXPECT_EQ(names(history_path), std::string(api::string_at(set->status(), {"currentRevision"})) + " ");
  EXPECT_EQ(api::int_at(set->status(), {"replicas"}), 3);
  EXPECT_EQ(api::int_at(set->status(), {"observedGeneration"}), 1);
}

TEST_F(stateful_set_test, the_history_brings_a_template_back) {
  begin();
  auto first = call(apiserver::list(apiserver::admin(), history_path, "a")).items.at(0);
  EXPECT_EQ(api::json::serialize(*first->body().if_contains("data")),
            R"({"spec":{"template":{"$patch":"replace","metadata":{"labels":{"x":"y"}},"spec":)"
            R"({"containers":[{"image":"i:1","imagePullPolicy":"IfNotPresent","name":"m","resources":{},)"
            R"("terminationMessagePath":"/dev/termination-log","terminationMessagePolicy":"File"}],)"
            R"("dnsPolicy":"ClusterFirst","restartPolicy":"Always","schedulerName":"default-scheduler",)"
            R"("securityContext":{},"terminationGracePeriodSeconds":30}}}})")
      << "kubectl compares these bytes with what Go's encoder makes";
  auto image = [&] {
    auto set = call(apiserver::get(apiserver::admin(), sets_path, {"a", "web"})).object;
    return std::string(api::string_at(api::find(set->spec(), {"template", "spec", "containers"})->at(0), {"image"}));
  };
  call(apiserver::merge_patch(apiserver::admin(), sets_path, {"a", "web"}, object(
    R"({"spec":{"template":{"spec":{"containers":[{"name":"m","image":"i:2"}]}}}})")));
  pass(2s);
  EXPECT_EQ(image(), "i:2");
  EXPECT_EQ(call(apiserver::list(apiserver::admin(), history_path, "a")).items.size(), 2u);
  // As `kubectl rollout undo` does it.
  auto undo = *apiserver::merge_patch(apiserver::admin(), sets_path, {"a", "web"}, {});
  undo.content_type = "application/strategic-merge-patch+json";
  undo.body = api::json::serialize(*first->body().if_contains("data"));
  auto undone = call(share(std::move(undo)));
  ASSERT_EQ(undone.code, 200) << undone.message();
  EXPECT_EQ(image(), "i:1");
  pass(2s);
  auto again = call(apiserver::list(apiserver::admin(), history_path, "a")).items;
  ASSERT_EQ(again.size(), 2u) << "the same template is the same revision";
  for (auto& r : again) EXPECT_EQ(api::int_at(r->body(), {"revision"}), r->name() == first->name() ? 3 : 2);
}

} // namespace
} // namespace troupe::actors::controller
