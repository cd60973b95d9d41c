#include "tests/policies/diagnostics/why/fake_api.hpp"

namespace troupe::policies::inspection {
namespace {

TEST(notebook, an_unknown_type_is_an_error_that_names_the_cause) {
  fake_api allowed, denied;
  denied.forbidden = {"customresourcedefinitions"};
  const auto resolve = [](auto& notes) { return resolve_target("gadget/g", notes); };
  EXPECT_EQ(allowed.complete(resolve).error().message, "the server doesn't have a resource type \"gadget\"");
  EXPECT_EQ(denied.complete(resolve).error().code, 403);
  EXPECT_EQ(denied.find("pod/a").name, "a") << "built-in types need no definitions";
}

} // namespace
} // namespace troupe::policies::inspection
