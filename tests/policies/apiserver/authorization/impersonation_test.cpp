#include "policies/apiserver/authorization/impersonation.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::authorization {

namespace {

const user sender{"jane", "", {}};

/// "users/bob", "a serviceaccounts/s" for one in the namespace a, "authentication.k8s.io uids/7".
std::string needed(const impersonation& wanted) {
  auto all = permissions_for(wanted, sender);
  if (!all) return all.error().message;
  std::string out;
  for (auto& a : *all) {
    EXPECT_EQ(a.verb, "impersonate");
    EXPECT_EQ(a.who.name, "jane");
    out += (a.api_group.empty() ? "" : a.api_group + " ") + (a.ns.empty() ? "" : a.ns + " ") + a.resource_path() + "=" +
           a.name + "; ";
  }
  return out;
}

TEST(impersonation, needs_a_permission_for_each_thing_that_is_taken_on) {
  struct {
    const char* name;
    impersonation wanted;
    const char* expected;
  } cases[] = {
    {"nothing", {}, ""},
    {"a user", {.name = "bob"}, "users=bob; "},
    {"groups", {.name = "bob", .groups = {"a", "b"}}, "users=bob; groups=a; groups=b; "},
    {"a service account", {.name = "system:serviceaccount:n:s"}, "n serviceaccounts=s; "},
    {"what only looks like one", {.name = "system:serviceaccount:n:s:t"}, "users=system:serviceaccount:n:s:t; "},
    {"extras and a uid", {.name = "bob", .uid = "7", .extra = {{"scopes", {"x", "y"}}}},
     "users=bob; authentication.k8s.io userextras/scopes=x; authentication.k8s.io userextras/scopes=y; "
     "authentication.k8s.io uids=7; "},
    {"groups of nobody", {.groups = {"a"}}, "requested groups, a uid or extras without impersonating a user"},
  };
  for (auto& c : cases) EXPECT_EQ(needed(c.wanted), c.expected) << c.name;
}

TEST(impersonation, the_other_one_is_authenticated_or_not) {
  using names = std::vector<std::string>;
  struct {
    impersonation wanted;
    names expected;
  } cases[] = {
    {{.name = "bob"}, {"system:authenticated"}},
    {{.name = "bob", .groups = {"a"}}, {"a", "system:authenticated"}},
    {{.name = "bob", .groups = {"system:unauthenticated"}}, {"system:unauthenticated"}},
    {{.name = "system:anonymous"}, {"system:unauthenticated"}},
    {{.name = "system:serviceaccount:n:s"},
     {"system:serviceaccounts", "system:serviceaccounts:n", "system:authenticated"}},
    {{.name = "system:serviceaccount:n:s", .groups = {"a"}}, {"a", "system:authenticated"}},
  };
  for (auto& c : cases) EXPECT_EQ(groups_of(c.wanted), c.expected) << c.wanted.name;
}

} // namespace

} // namespace troupe::policies::authorization
