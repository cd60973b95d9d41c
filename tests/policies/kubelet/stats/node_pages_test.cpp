#include "policies/kubelet/stats/node_pages.hpp"
#include "tests/policies/kubelet/stats/sample.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::metrics {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(resource_page, has_the_lines_that_metrics_server_reads) {
  auto text = resource_page(sample());
  EXPECT_THAT(text, HasSubstr("\ncontainer_cpu_usage_seconds_total{container=\"nginx\",namespace=\"shop\",pod=\"web\"} "
                              "1.5 1797926400000\n"));
  EXPECT_THAT(text,
              HasSubstr("\ncontainer_memory_working_set_bytes{container=\"nginx\",namespace=\"shop\",pod=\"web\"} "
                        "1048576 1797926400000\n"));
  EXPECT_THAT(text, HasSubstr("\ncontainer_start_time_seconds{container=\"nginx\",namespace=\"shop\",pod=\"web\"} "
                              "1797926341\n"));
  EXPECT_THAT(text, HasSubstr("\nnode_cpu_usage_seconds_total 90 1797926400000\n"));
  EXPECT_THAT(text, HasSubstr("\npod_memory_working_set_bytes{namespace=\"shop\",pod=\"web\"} 1048576 "));
  EXPECT_THAT(text, HasSubstr("\nresource_scrape_error 0\n"));
}

TEST(cadvisor_page, tells_of_the_machine_pods_and_containers) {
  auto text = cadvisor_page(sample());
  EXPECT_THAT(text, HasSubstr("container_cpu_usage_seconds_total{container=\"nginx\",id=\"c1\",image=\"nginx:1\","
                              "name=\"c1\",namespace=\"shop\",pod=\"web\",cpu=\"total\"} 1.5 "));
  EXPECT_THAT(text, HasSubstr("container_network_receive_bytes_total{container=\"\",id=\"s1\",image=\"pause\","
                              "name=\"s1\","
                              "namespace=\"shop\",pod=\"web\",interface=\"eth0\"} 77 "));
  EXPECT_THAT(text, HasSubstr("machine_cpu_cores 4\n"));
  EXPECT_THAT(text, Not(HasSubstr("container_spec_cpu_quota"))) << "it has no quota";
}

TEST(volumes_page, says_how_full_the_volumes_of_claims_are) {
  auto text = volumes_page(sample());
  EXPECT_THAT(text, HasSubstr("\nkubelet_volume_stats_available_bytes{namespace=\"shop\",persistentvolumeclaim="
                              "\"shelf\"} 700\n"));
  EXPECT_THAT(text, HasSubstr("\nkubelet_volume_stats_inodes{namespace=\"shop\",persistentvolumeclaim=\"shelf\"} 9\n"));
}

TEST(cadvisor_page, names_the_devices_that_containers_use) {
  auto n = sample();
  n.machine.devices["254:0"] = "vda";
  n.pods[0].containers[0].now.devices = {{.device = "254:0", .reads = 3, .write_bytes = 4096}};
  auto text = cadvisor_page(n);
  EXPECT_THAT(text, HasSubstr("container_fs_reads_total{container=\"nginx\",id=\"c1\",image=\"nginx:1\",name=\"c1\","
                              "namespace=\"shop\",pod=\"web\",device=\"/dev/vda\"} 3 "));
  EXPECT_THAT(text, HasSubstr("device=\"/dev/vda\"} 4096 "));
}

} // namespace
} // namespace troupe::policies::metrics
