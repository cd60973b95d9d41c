#include "policies/diagnostics/chaos/app/order.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::chaos::app {
namespace {

TEST(pod_rules, a_process_is_in_the_pod_whose_files_its_container_has) {
  EXPECT_TRUE(is_in_pod("1 0 0:1 / / rw\n2 1 8:1 /data/pods/abc/etc-hosts /etc/hosts rw - ext4\n", "abc"));
  EXPECT_FALSE(is_in_pod("2 1 8:1 /data/pods/def/etc-hosts /etc/hosts rw - ext4\n", "abc"));
  EXPECT_FALSE(is_in_pod("2 1 8:1 /data/pods/abc/volumes/v /data/pods/abc/subpaths/v rw\n", "abc"))
      << "a process of the node";
}

TEST(pod_rules, only_counted_packets_are_evidence) {
  EXPECT_EQ(counted_packets("qdisc netem 7001: root\n Sent 420 bytes 5 pkt (dropped 1, overlimits 0)\n"), 5);
  EXPECT_EQ(evidence_of(fault_type::loss, 7).value(), "7 packets dropped");
  for (const auto& each : fault_table()) {
    EXPECT_FALSE(evidence_of(each.type, 0)) << each.name;
  }
}

} // namespace
} // namespace troupe::policies::chaos::app
