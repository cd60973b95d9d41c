#include "actors/cluster/assembly/access_defaults.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "tests/support/api_fixture.hpp"

namespace troupe::actors::cluster {
namespace {

using namespace std::chrono_literals;
const apiserver::resource_path cluster_roles{"rbac.authorization.k8s.io", "v1", "clusterroles"},
  cluster_bindings{"rbac.authorization.k8s.io", "v1", "clusterrolebindings"},
  roles{"rbac.authorization.k8s.io", "v1", "roles"};

struct access_defaults_test : api_fixture {
  const apiserver::user admin = apiserver::admin(), jane{"jane", "", {"system:authenticated"}, {}};

  void make_namespace(const std::string& name) {
    EXPECT_EQ(call(apiserver::create(admin, namespaces, object(R"({"metadata":{"name":")" + name + "\"}}"))).code, 201);
  }
  void bring() {
    auto it = sys.spawn(access_defaults, dir);
    auto ended = std::make_shared<bool>(false);
    it->attach_functor([ended] { *ended = true; });
    for (int i = 0; i < 100 && !*ended; ++i) pass(100ms);
    EXPECT_TRUE(*ended) << "it ends when all is there";
  }
  std::size_t count(const apiserver::resource_path& at) { return call(apiserver::list(admin, at)).items.size(); }
  int code(const apiserver::resource_path& at, const std::string& name) {
    return call(apiserver::get(admin, at, {"", name})).code;
  }
};

TEST_F(access_defaults_test, all_objects_are_made_and_repaired_at_the_next_start) {
  start_api();
  own(sys.spawn(access_defaults, dir));
  pass(1s);
  EXPECT_EQ(count(cluster_roles), 0U) << "nothing before the system namespaces";
  make_namespace("kube-system");
  make_namespace("kube-public");
  pass(3s);
  EXPECT_GT(count(cluster_roles), 60U);
  EXPECT_GT(count(cluster_bindings), 40U);
  EXPECT_EQ(call(apiserver::list(admin, roles, "kube-public")).items.size(), 2U);
  auto revision = call(apiserver::list(admin, cluster_roles)).revision;
  bring();
  EXPECT_EQ(call(apiserver::list(admin, cluster_roles)).revision, revision) << "nothing is written again";
  call(apiserver::remove(admin, cluster_bindings, {"", "system:discovery"}));
  call(apiserver::merge_patch(
    admin, cluster_roles, {"", "system:kube-dns"},
    object(R"({"metadata":{"annotations":{"rbac.authorization.kubernetes.io/autoupdate":"false"}},"rules":[]})")));
  call(apiserver::merge_patch(admin, cluster_roles, {"", "system:node-proxier"}, object(R"({"rules":[]})")));
  bring();
  EXPECT_EQ(code(cluster_bindings, "system:discovery"), 200);
  auto rules = [&](const char* name) {
    auto r = call(apiserver::get(admin, cluster_roles, {"", name}));
    auto* list = api::array_at(r.object->body(), {"rules"});
    return list ? list->size() : 0;
  };
  EXPECT_EQ(rules("system:kube-dns"), 0U) << "it said that it must not be touched";
  EXPECT_GT(rules("system:node-proxier"), 0U);
}

TEST_F(access_defaults_test, the_gathered_roles_are_filled_and_count) {
  start_api();
  make_namespace("kube-system");
  make_namespace("kube-public");
  own(sys.spawn(controller::controller, controller::role_aggregation(), env, dir, controller::controller_config{}));
  bring();
  pass(1s);
  auto bind = [&](const std::string& role) {
    return call(apiserver::create(
                  admin, {"rbac.authorization.k8s.io", "v1", "rolebindings"},
                  object(R"({"metadata":{"namespace":"a","name":"b)" + role + R"("},"roleRef":{"kind":"ClusterRole","name":")" +
                         role + R"("},"subjects":[{"kind":"User","name":"jane"}]})")))
      .code;
  };
  EXPECT_EQ(call(apiserver::list(jane, pods, "a")).code, 403);
  ASSERT_EQ(bind("view"), 201);
  pass(100ms);
  EXPECT_EQ(call(apiserver::list(jane, pods, "a")).code, 200);
  EXPECT_EQ(call(apiserver::list(jane, pods, "default")).code, 403);
  EXPECT_EQ(call(apiserver::list(jane, {"", "v1", "secrets"}, "a")).code, 403);
  ASSERT_EQ(bind("admin"), 201);
  pass(100ms);
  EXPECT_EQ(call(apiserver::list(jane, {"", "v1", "secrets"}, "a")).code, 200) << "admin gathers edit";
}

} // namespace
} // namespace troupe::actors::cluster
