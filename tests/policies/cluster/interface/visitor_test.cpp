#include "policies/cluster/interface/visitor.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(visitor, a_node_is_asked_by_itself_and_by_administrators) {
  const node_identity host{7, "host7", false};
  struct {
    const char* name;
    certificate_subject who;
    visitor expected;
  } cases[] = {
    {"an administrator", {"kubernetes-admin", {"system:masters"}, {}}, visitor::everybody},
    {"the node itself", subject_of(host), visitor::own_node},
    {"the node under its former name", subject_of({7, "before", false}), visitor::own_node},
    {"another worker", subject_of({8, "host8", false}), visitor::refused},
    {"a control-plane node, which has an administrator's certificate for this", subject_of({1, "host1", true}),
     visitor::refused},
    {"a user of the cluster", {"jane", {"developers"}, {}}, visitor::refused},
    {"a kubelet's certificate without the node's id", {"system:node:host7", {"system:nodes"}, {}}, visitor::refused},
    {"nobody", {}, visitor::refused},
  };
  for (auto& c : cases) EXPECT_EQ(visitor_of(c.who, host), c.expected) << c.name;
}

} // namespace
} // namespace troupe::policies::cluster
