#include "policies/apiserver/pipeline/paging.hpp"
#include "policies/api/schema/registry.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

TEST(continue_token, comes_back_as_it_was_given) {
  for (auto key : {api::object_key{"ns", "name"}, api::object_key{"", "node-1"}}) {
    for (std::int64_t remaining : {-1, 0, 7}) {
      auto back = decode_continue(encode_continue({42, key, remaining}));
      ASSERT_TRUE(back);
      EXPECT_EQ(back->revision, 42);
      EXPECT_EQ(back->last, key);
      EXPECT_EQ(back->remaining, remaining);
    }
  }
}

TEST(continue_token, of_somebody_else_is_refused) {
  for (auto token : {"", "x", "!!!!", "eyJ2IjoieCJ9"}) {
    auto back = decode_continue(token);
    ASSERT_FALSE(back) << token;
    EXPECT_EQ(back.error().code, 400);
  }
  // A path out of the type: a token is data from outside.
  EXPECT_FALSE(decode_continue(encode_continue({1, {"a/b", "c"}})));
}

TEST(continue_token, goes_on_with_what_there_is_when_its_revision_is_gone) {
  auto plan = plan_list({{"continue", encode_continue_now("a/x")}}, {true, "a"});
  ASSERT_TRUE(plan);
  EXPECT_TRUE(plan->from_store);
  EXPECT_EQ(plan->revision, 0);
  EXPECT_EQ(plan->start, "a/x");
  EXPECT_FALSE(plan_list({{"continue", encode_continue_now("b/x")}}, {true, "a"}));
}

std::string token_at(std::string_view start) {
  return encode_continue({5, {"", std::string(start)}});
}

TEST(continue_token, begins_only_where_the_list_was_authorized) {
  struct test_case {
    const char* start;
    list_scope scope;
    bool good;
  };
  const list_scope a{true, "a"}, everywhere{true, ""}, cluster{false, ""};
  for (auto& c : {test_case{"a/x", a, true}, {"b/x", a, false}, {"!", a, false}, {"a", a, false}, {"a/", a, false},
                  {"/x", a, false}, {"a-b/x", a, false}, {"b/x", everywhere, true}, {"x", everywhere, false},
                  {"x", cluster, true}, {"a/x", cluster, false}, {"../x", a, false}}) {
    auto plan = plan_list({{"continue", token_at(c.start)}}, c.scope);
    ASSERT_EQ(plan.has_value(), c.good) << c.start << " in '" << c.scope.ns << "'";
    if (c.good) EXPECT_EQ(plan->start, c.start);
    else EXPECT_EQ(plan.error().code, 400);
  }
}

struct plan_case {
  std::string name;
  query_map query;
  bool from_store = false;
  std::int64_t revision = -1;
  int error = 0;
};

TEST(plan_list, follows_the_rules_of_resource_versions) {
  const plan_case cases[] = {
      {.name = "nothing said: as new as anything acknowledged", .query = {}},
      {.name = "zero: whatever is there", .query = {{"resourceVersion", "0"}}, .revision = 0},
      {.name = "a revision: not older", .query = {{"resourceVersion", "7"}}, .revision = 7},
      {.name = "exact",
       .query = {{"resourceVersion", "7"}, {"resourceVersionMatch", "Exact"}},
       .from_store = true,
       .revision = 7},
      {.name = "a page at a revision is exact",
       .query = {{"resourceVersion", "7"}, {"limit", "5"}},
       .from_store = true,
       .revision = 7},
      {.name = "a page from any state comes from the cache",
       .query = {{"resourceVersion", "0"}, {"limit", "5"}},
       .revision = 0},
      {.name = "a match needs a revision", .query = {{"resourceVersionMatch", "Exact"}}, .error = 422},
      {.name = "zero is not exact",
       .query = {{"resourceVersion", "0"}, {"resourceVersionMatch", "Exact"}},
       .error = 422},
      {.name = "an unknown match",
       .query = {{"resourceVersion", "1"}, {"resourceVersionMatch", "Nearly"}},
       .error = 422},
      {.name = "no number", .query = {{"resourceVersion", "abc"}}, .error = 400},
      {.name = "continue with a revision",
       .query = {{"resourceVersion", "1"}, {"continue", encode_continue({3, {"a", "b"}})}},
       .error = 400},
  };
  for (auto& c : cases) {
    auto plan = plan_list(c.query, {true, "a"});
    if (c.error) {
      ASSERT_FALSE(plan) << c.name;
      EXPECT_EQ(plan.error().code, c.error) << c.name;
      continue;
    }
    ASSERT_TRUE(plan) << c.name;
    EXPECT_EQ(plan->from_store, c.from_store) << c.name;
    EXPECT_EQ(plan->revision, c.revision) << c.name;
  }
}

TEST(list_filter, knows_the_one_name_that_it_selects) {
  auto* pods = schema::registry::builtin().find("", "v1", "pods");
  auto name = [&](const char* fields) {
    return std::string(list_filter::parse(*pods, {{"fieldSelector", fields}})->name());
  };
  EXPECT_EQ(name("spec.nodeName=n,metadata.name=x"), "x");
  EXPECT_EQ(name("metadata.name!=x"), "");
  EXPECT_EQ(name("spec.nodeName=n"), "");
}

TEST(list_filter, matches_labels_and_fields_together) {
  auto* pods = schema::registry::builtin().find("", "v1", "pods");
  auto pod = api::object::parse(
      R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"p","labels":{"a":"b"}},"spec":{"nodeName":"n1"}})");
  auto both = list_filter::parse(*pods, {{"labelSelector", "a=b"}, {"fieldSelector", "spec.nodeName=n1"}});
  ASSERT_TRUE(both);
  EXPECT_TRUE(both->matches(*pods, *pod));
  auto other = list_filter::parse(*pods, {{"labelSelector", "a=b"}, {"fieldSelector", "spec.nodeName=n2"}});
  EXPECT_FALSE(other->matches(*pods, *pod));
  auto unknown = list_filter::parse(*pods, {{"fieldSelector", "spec.nonsense=1"}});
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().code, 400);
}

} // namespace
} // namespace troupe::policies::pipeline
