#include "documents.hpp"
#include "policies/apiserver/managed_fields/shape.hpp"

namespace troupe::policies::managed_fields {
namespace {

TEST(shape, follows_the_marks_of_the_types) {
  auto spec = shape_of("", "v1", "pods").member("spec");
  EXPECT_TRUE(spec.declares("containers"));
  EXPECT_FALSE(spec.is_leaf());
  EXPECT_TRUE(spec.member("nodeSelector").is_leaf());
  EXPECT_TRUE(spec.member("tolerations").is_leaf());
  auto ports = spec.member("containers").item().member("ports");
  EXPECT_EQ(ports.element_of(object(R"({"containerPort":80})")), R"(k:{"containerPort":80,"protocol":"TCP"})");
  EXPECT_EQ(spec.member("imagePullSecrets").element_of(json::object()), R"(k:{"name":""})");
  EXPECT_EQ(shape_of("", "v1", "pods").member("metadata").member("finalizers").element_of("x"), R"(v:"x")");
  EXPECT_TRUE(shape_of("apps", "v1", "controllerrevisions").member("data").is_leaf());
}

TEST(shape, of_what_has_no_type_follows_its_values) {
  const shape free;
  EXPECT_FALSE(free.seen_in(json::object{{"a", 1}}).is_leaf());
  EXPECT_TRUE(free.seen_in(json::array{1}).is_leaf());
  EXPECT_TRUE(free.seen_in(5).is_leaf());
}

} // namespace
} // namespace troupe::policies::managed_fields
