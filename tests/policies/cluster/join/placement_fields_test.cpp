#include "policies/cluster/join/placement_fields.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

TEST(placement_fields, only_whole_roles_are_shown_to_older_releases) {
  const auto roles_of = [](std::string_view list) {
    return api::json::serialize(exact_roles(cluster::known_components(list)));
  };
  EXPECT_EQ(roles_of("worker"), R"(["worker"])");
  EXPECT_EQ(roles_of("worker,control-plane"), R"(["control-plane","worker"])");
  for (const auto* list : {"", "kubelet", "store,apiserver", "worker,scheduler"})
    EXPECT_EQ(roles_of(list), "[]");
}

TEST(placement_fields, flags_use_role_names_where_possible) {
  EXPECT_EQ(placement_flag(cluster::placeable_components), "--roles control-plane,worker");
  EXPECT_EQ(placement_flag(cluster::known_components("scheduler,worker")), "--components worker,scheduler");
}

TEST(placement_fields, requests_reject_the_names_that_responses_skip) {
  const auto document = api::json::parse(R"({"a":["dns","later"],"b":["worker"],"c":"dns","d":[1]})").as_object();
  EXPECT_EQ(components_at(document, "a"), component_set{component::dns});
  EXPECT_EQ(parse_components_at(document, "b").value(), cluster::worker_components);
  EXPECT_TRUE(parse_components_at(document, "missing").value().empty());
  for (const auto* key : {"a", "c", "d"})
    EXPECT_FALSE(parse_components_at(document, key)) << key;
}

} // namespace
} // namespace troupe::policies::joining
