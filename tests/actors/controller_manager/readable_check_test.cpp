#include "actors/controller_manager/garbage.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/unreadable_object.hpp"

namespace troupe::actors::controller {
namespace {

using namespace std::chrono_literals;

struct unreadable_dependent_test : api_fixture {
  void SetUp() override {
    start_api();
    own(sys.spawn(garbage_collector, env, dir, controller_config{}));
    create_owner("a");
    store_dependent();
    // This deletion makes the collector remember that all Secrets are readable.
    create_owner("default");
    delete_owner("default", "Orphan");
    put_unreadable(*this, secret_type, {"a", "dependent"});
  }
  void create_owner(const std::string& ns) {
    const auto body = object(R"({"metadata":{"name":"owner","namespace":")" + ns + R"("}})");
    ASSERT_EQ(call(apiserver::create(apiserver::admin(), config_maps, body)).code, 201);
  }
  void delete_owner(const std::string& ns, std::string_view policy) {
    call(apiserver::remove(apiserver::admin(), config_maps, {ns, "owner"}, {{"propagationPolicy", policy}}));
    pass(1s);
  }
  void store_dependent() {
    put(secret_type, "a", "dependent",
        R"({"kind":"Secret","type":"Opaque","metadata":{"name":"dependent","namespace":"a","uid":"d","ownerReferences":
          [{"apiVersion":"v1","kind":"ConfigMap","name":"owner","blockOwnerDeletion":true,"uid":")" +
            std::string(owner("a").object->uid()) + R"("}]}})");
    pass(3s);
  }
  apiserver::reply owner(const std::string& ns) {
    return call(apiserver::get(apiserver::admin(), config_maps, {ns, "owner"}));
  }
  apiserver::reply dependent() {
    return call(apiserver::get(apiserver::admin(), {"", "v1", "secrets"}, {"a", "dependent"}));
  }

  const api::group_resource secret_type{"", "secrets"};
};

TEST_F(unreadable_dependent_test, is_orphaned_when_it_is_readable_again) {
  delete_owner("a", "Orphan");
  ASSERT_EQ(owner("a").code, 200);
  store_dependent();
  EXPECT_EQ(owner("a").code, 404);
  EXPECT_EQ(dependent().code, 200);
}

TEST_F(unreadable_dependent_test, blocks_and_reports_a_foreground_deletion) {
  delete_owner("a", "Foreground");
  pass(3min);
  ASSERT_EQ(owner("a").code, 200);
  EXPECT_EQ(std::ranges::count(health::problems_of(sys), "GarbageCollectionFailing", &health::listed_problem::reason),
            1);
  erase(secret_type, "a", "dependent");
  pass(1s);
  EXPECT_EQ(owner("a").code, 404);
  EXPECT_TRUE(health::problems_of(sys).empty());
}

TEST_F(unreadable_dependent_test, does_not_block_another_namespace) {
  create_owner("default");
  delete_owner("default", "Foreground");
  EXPECT_EQ(owner("default").code, 404);
}

} // namespace
} // namespace troupe::actors::controller
