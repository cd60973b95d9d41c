#include "policies/apiserver/authorization/authorizer.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::authorization {
namespace {

attributes lease_request_of_host(const std::string& verb, const std::string& ns, const std::string& name) {
  attributes out;
  out.who = {"troupe:host:edge", "", {"troupe:hosts"}};
  out.verb = verb;
  out.api_group = "coordination.k8s.io";
  out.resource = "leases";
  out.ns = ns;
  out.name = name;
  return out;
}

TEST(host_rules, a_host_patches_only_its_own_lease) {
  EXPECT_TRUE(is_allowed_for_host(lease_request_of_host("patch", "kube-node-lease", "edge")));
  EXPECT_FALSE(is_allowed_for_host(lease_request_of_host("patch", "kube-node-lease", "other")));
  EXPECT_FALSE(is_allowed_for_host(lease_request_of_host("patch", "kube-system", "edge")));
  EXPECT_FALSE(is_allowed_for_host(lease_request_of_host("delete", "kube-node-lease", "edge")));
  auto without_group = lease_request_of_host("patch", "kube-node-lease", "edge");
  without_group.who.groups.clear();
  EXPECT_FALSE(is_allowed_for_host(without_group));
}

TEST(host_rules, a_host_writes_events_but_cannot_read_them) {
  auto request = lease_request_of_host("create", "shop", "");
  request.api_group.clear();
  request.resource = "events";
  EXPECT_TRUE(is_allowed_for_host(request));
  request.verb = "list";
  EXPECT_FALSE(is_allowed_for_host(request));
}

} // namespace
} // namespace troupe::policies::authorization
