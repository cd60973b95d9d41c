#include "policies/controller_manager/node/pod_cidr.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

struct pod_cidr : testing::Test {
  const api::group_resource nodes{"", "nodes"};
  world w;
  std::vector<cluster::node_record> members{{.id = 1, .name = "member", .pod_cidr = "10.244.0.0/24"}};
  pod_cidr_offers offers;

  plan next(const std::string& name) {
    if (!w.table(nodes).find({"", name})) w.put(nodes, document("{'metadata':{'name':'" + name + "'},'spec':{}}"));
    return plan_pod_cidr({w.table(nodes), members, "10.244.0.0/22"}, {"", name}, offers);
  }
  static std::string assigned(const plan& p) {
    return p.batches.empty() ? "" : std::string(api::string_at(p.batches[0][0].body, {"spec", "podCIDR"}));
  }
};

TEST_F(pod_cidr, allocates_downwards_and_leaves_the_last_one_to_the_registrar) {
  const auto first = next("a");
  EXPECT_EQ(assigned(first), "10.244.3.0/24");
  EXPECT_EQ(assigned(next("b")), "10.244.2.0/24") << "the first write is not visible yet";
  w.run(first);
  EXPECT_TRUE(next("a").idle());
  const auto full = next("c");
  ASSERT_EQ(full.events.size(), 1U);
  EXPECT_EQ(full.events[0].reason, "CIDRNotAvailable");
  EXPECT_TRUE(full.requeue_after);
  w.remove(nodes, {"", "a"});
  EXPECT_EQ(assigned(next("c")), "10.244.3.0/24");
}

TEST_F(pod_cidr, avoids_members_whose_node_does_not_exist_yet) {
  members.push_back({.id = 2, .name = "joining", .pod_cidr = "10.244.3.0/24"});
  EXPECT_EQ(assigned(next("a")), "10.244.2.0/24");
  EXPECT_TRUE(next("member").idle());
}

} // namespace
} // namespace troupe::policies::controllers
