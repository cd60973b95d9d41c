#include "policies/api/schema/registry.hpp"
#include "policies/framework/residency.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::residency {
namespace {

TEST(residency, only_large_objects_of_some_types_are_partial) {
  const auto& types = schema::registry::builtin();
  EXPECT_TRUE(allows_partial({"", "secrets"}, types));
  EXPECT_FALSE(allows_partial({"", "pods"}, types));
  EXPECT_FALSE(allows_partial({"apps", "controllerrevisions"}, types));
  EXPECT_FALSE(allows_partial({"troupe.dev", "servedingresses"}, types));
  EXPECT_TRUE(is_large(20'000, false));
  EXPECT_FALSE(is_large(2000, false));
  EXPECT_TRUE(is_large(2000, true));
  EXPECT_FALSE(is_large(500, true));
}

TEST(residency, objects_that_controllers_read_are_pinned) {
  const auto pinned = [](const char* type, const char* text) {
    return is_pinned({"", type}, *api::object::parse(text));
  };
  EXPECT_TRUE(pinned("secrets", R"({"type":"Opaque","data":{"tls.key":""}})"));
  EXPECT_TRUE(pinned("secrets", R"({"type":"kubernetes.io/service-account-token"})"));
  EXPECT_TRUE(pinned("secrets", R"({"type":"bootstrap.kubernetes.io/token"})"));
  EXPECT_FALSE(pinned("secrets", R"({"type":"helm.sh/release.v1"})"));
  EXPECT_TRUE(pinned("configmaps", R"({"metadata":{"namespace":"kube-system","name":"kube-dns"}})"));
  EXPECT_FALSE(pinned("configmaps", R"({"metadata":{"namespace":"a","name":"kube-dns"}})"));
}

} // namespace
} // namespace troupe::policies::residency
