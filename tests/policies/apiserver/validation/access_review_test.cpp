#include "policies/apiserver/validation/access_review.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::validation {

namespace {

std::string complaints(std::string_view kind, std::string_view review) {
  std::string out;
  for (auto& e : validate_access_review(kind, api::json::parse(review).as_object()))
    out += e.field + ": " + e.message() + "\n";
  return out;
}

TEST(access_review, asks_about_a_resource_or_a_path_for_somebody) {
  struct {
    const char *name, *kind, *review, *expected;
  } cases[] = {
      {"one's own rights", "SelfSubjectAccessReview",
       R"({"metadata":{},"spec":{"resourceAttributes":{"verb":"get","resource":"pods"}}})", ""},
      {"those of a group", "SubjectAccessReview",
       R"({"spec":{"groups":["g"],"nonResourceAttributes":{"verb":"get","path":"/api"}}})", ""},
      {"nothing is asked", "SelfSubjectAccessReview", R"({"spec":{}})",
       "spec.resourceAttributes: Invalid value: null: exactly one of nonResourceAttributes or resourceAttributes must "
       "be specified\n"},
      {"both are asked", "SelfSubjectAccessReview",
       R"({"spec":{"resourceAttributes":{},"nonResourceAttributes":{"path":"/"}}})",
       "spec.nonResourceAttributes: Invalid value: {\"Path\":\"/\",\"Verb\":\"\"}: cannot be specified in combination "
       "with "
       "resourceAttributes\n"},
      {"nobody is named", "SubjectAccessReview", R"({"spec":{"resourceAttributes":{}}})",
       "spec.user: Invalid value: \"\": at least one of user or group must be specified\n"},
      {"a name", "SelfSubjectAccessReview", R"({"metadata":{"name":"x"},"spec":{"resourceAttributes":{}}})",
       "metadata: Invalid value: {\"name\":\"x\"}: must be empty\n"},
      {"a selector without content", "SelfSubjectAccessReview",
       R"({"spec":{"resourceAttributes":{"fieldSelector":{}}}})",
       "spec.resourceAttributes.fieldSelector.requirements: Required value: when "
       "spec.resourceAttributes.fieldSelector is specified, requirements or rawSelector is required\n"},
      {"a local one", "LocalSubjectAccessReview",
       R"({"metadata":{"namespace":"a"},"spec":{"user":"u","resourceAttributes":{"namespace":"a"}}})", ""},
      {"a local one about another namespace", "LocalSubjectAccessReview",
       R"({"metadata":{"namespace":"a"},"spec":{"user":"u","resourceAttributes":{"namespace":"b"}}})",
       "spec.resourceAttributes.namespace: Invalid value: \"b\": must match metadata.namespace\n"},
      {"a local one about a path", "LocalSubjectAccessReview",
       R"({"metadata":{"namespace":"a"},"spec":{"user":"u","nonResourceAttributes":{}}})",
       "spec.nonResourceAttributes: Invalid value: {\"Path\":\"\",\"Verb\":\"\"}: disallowed on this kind of "
       "request\n"},
  };
  for (auto& c : cases) EXPECT_EQ(complaints(c.kind, c.review), c.expected) << c.name;
}

} // namespace

} // namespace troupe::policies::validation
