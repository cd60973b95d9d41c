#include "policies/kubelet/node/node_options.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

TEST(node_options, labels_are_validated) {
  const std::map<std::string, std::string> expected{{"disk", "ssd"}, {"example.com/spare", ""}};
  EXPECT_EQ(parse_node_labels("disk=hdd, example.com/spare=,,disk=ssd").value(), expected);
  for (const char* list : {"disk", "=ssd", "a b=c", "a=b=c", "kubernetes.io/hostname=other"})
    EXPECT_FALSE(parse_node_labels(list)) << list;
}

TEST(node_options, taints_are_validated_and_sorted) {
  EXPECT_EQ(parse_node_taints("b=1:NoExecute,a:NoSchedule").value(),
            (std::vector<std::string>{"a:NoSchedule", "b=1:NoExecute"}));
  for (const char* list : {"a", "a=b", "a=b:Never", ":NoSchedule", "a=b c:NoSchedule", "a=1:NoSchedule,a=2:NoSchedule"})
    EXPECT_FALSE(parse_node_taints(list)) << list;
}

TEST(node_options, reserved_amounts_add_up) {
  EXPECT_EQ(parse_reserved("cpu=500m,memory=1Gi,cpu=1,ephemeral-storage=2k").value(),
            (reserved_resources{1500, 1 << 30, 2000}));
  EXPECT_EQ(parse_reserved(",").value(), reserved_resources{});
  for (const char* list : {"cpu", "cpu=-1", "memory=much", "gpu=1"})
    EXPECT_FALSE(parse_reserved(list)) << list;
}

} // namespace
} // namespace troupe::policies::node
