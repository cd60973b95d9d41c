#include "policies/framework/components.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(components, every_row_is_found_by_its_id_and_its_name) {
  for (const auto& row : component_table()) {
    EXPECT_EQ(&info_of(row.id), &row);
    EXPECT_EQ(known_components(row.name), component_set{row.id});
    EXPECT_TRUE((placeable_components | replaceable_components).has(row.id)) << row.name;
    EXPECT_EQ(row.lease.empty(), row.user.empty()) << row.name;
  }
}

TEST(components, a_list_may_have_roles_blanks_and_repetitions) {
  EXPECT_EQ(to_text(parse_components(" worker, scheduler,dns,").value()), "scheduler,dns,kubelet,proxy,ingress");
  EXPECT_EQ(parse_components("control-plane,worker").value(), placeable_components);
  EXPECT_TRUE(parse_components("").value().empty());
}

TEST(components, k3s_names_work_only_for_disabling) {
  EXPECT_EQ(to_text(parse_components("traefik,servicelb,coredns,metrics-server", replaceable_components).value()),
            "metrics,dns,ingress,load-balancer");
  EXPECT_FALSE(parse_components("traefik"));
}

TEST(components, an_error_lists_the_allowed_names) {
  EXPECT_EQ(parse_components("dns,kubelet", {component::dns, component::proxy}).error().message(),
            "\"kubelet\" is not one of: dns, proxy");
  EXPECT_FALSE(parse_components("network"));
  EXPECT_FALSE(parse_components("worker", replaceable_components));
}

TEST(components, a_stored_list_may_come_from_a_later_release) {
  EXPECT_EQ(to_text(known_components("dns,later,store")), "store,dns");
}

} // namespace
} // namespace troupe::policies::cluster
