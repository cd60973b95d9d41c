#include "policies/framework/grants.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

std::string role_for(std::string_view components, std::string_view type) {
  const auto grants = cache_grants(known_components(components), schema::registry::builtin());
  const auto found = std::ranges::find(grants, type, &cache_grant::type);
  return found == grants.end() ? "" : found->role();
}

TEST(grants, a_host_gets_the_widest_view_that_one_of_its_components_needs) {
  EXPECT_EQ(role_for("kubelet", "pods"), "watch_cache/pods");
  EXPECT_EQ(role_for("kubelet,scheduler", "pods"), "full_cache/pods");
  EXPECT_EQ(role_for("kubelet,scheduler", "secrets"), "watch_cache/secrets");
  EXPECT_EQ(role_for("scheduler", "secrets"), "");
  EXPECT_EQ(role_for("dns", "pods"), "");
  EXPECT_EQ(role_for("controller-manager", "deployments.apps"), "full_cache/deployments.apps");
  EXPECT_EQ(role_for("controller-manager", "tokenreviews.authentication.k8s.io"), "");
  EXPECT_EQ(role_for("cloud-controller", "servedports.troupe.dev"), "watch_cache/servedports.troupe.dev");
}

TEST(grants, a_worker_gets_the_caches_that_older_releases_follow) {
  std::vector<std::string> roles;
  for (const auto& grant : cache_grants(worker_components, schema::registry::builtin()))
    roles.push_back(grant.role());
  for (const std::string type :
       {"pods", "secrets", "configmaps", "persistentvolumeclaims", "persistentvolumes", "services", "nodes",
        "namespaces", "endpointslices.discovery.k8s.io", "networkpolicies.networking.k8s.io", "podpeers.troupe.dev",
        "servedingresses.troupe.dev"})
    EXPECT_EQ(std::ranges::count(roles, "watch_cache/" + type), 1) << type;
}

TEST(grants, every_type_in_the_table_is_stored_or_an_excerpt) {
  for (const auto& row : component_table())
    for (const auto type : row.types)
      EXPECT_TRUE(type == "*" || type.ends_with(".troupe.dev") ||
                  schema::registry::builtin().find_stored(api::parse_group_resource(type)))
          << type;
}

TEST(grants, a_host_may_act_as_its_own_components_only) {
  EXPECT_TRUE(may_act_as({component::scheduler}, "system:kube-scheduler"));
  EXPECT_FALSE(may_act_as({component::scheduler}, "system:kube-controller-manager"));
  EXPECT_FALSE(may_act_as(placeable_components, "system:admin"));
  EXPECT_FALSE(may_act_as(placeable_components, ""));
}

} // namespace
} // namespace troupe::policies::cluster
