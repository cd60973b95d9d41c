#include "tests/policies/proxy/ingress/objects.hpp"

namespace troupe::policies::ingress {
namespace {

TEST(nginx_annotations, the_class_nginx_is_served_until_another_controller_owns_it) {
  const auto ours = api::object::make(own_class(true));
  EXPECT_TRUE(serves_class("nginx", {ours}));
  EXPECT_FALSE(serves_class("nginx", {}));
  EXPECT_FALSE(serves_class("nginx", {ours, named("nginx", R"("spec": {"controller": "a.b/c"})")}));
  EXPECT_FALSE(serves_class("nginx", {ours, named("inner", R"("spec": {"controller": "k8s.io/ingress-nginx"})")}));
}

TEST(nginx_annotations, some_are_implemented_only_for_one_value) {
  EXPECT_TRUE(implements_annotation("rewrite-target", "/"));
  EXPECT_TRUE(implements_annotation("auth-type", "basic"));
  EXPECT_FALSE(implements_annotation("auth-type", "digest"));
  EXPECT_FALSE(implements_annotation("server-snippet", ""));
}

} // namespace
} // namespace troupe::policies::ingress
