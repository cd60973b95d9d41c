#include "policies/cluster/config_rules.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::cluster {
namespace {

struct node_config_rules : testing::Test {
  /// Returns the only error, or an empty string.
  [[nodiscard]] std::string error() const {
    const auto errors = violated_rules(config);
    EXPECT_LE(errors.size(), 1U);
    return errors.empty() ? "" : errors.front().message;
  }

  checked_config config{.listeners = {{listener_kind::link, "0.0.0.0", 6440},
                                      {listener_kind::api_server, "192.0.2.1", 443},
                                      {listener_kind::kubelet, "0.0.0.0", 10250}},
                        .ingress_http = {80, true},
                        .ingress_https = {443, true},
                        .node_monitor_grace = std::chrono::seconds(50),
                        .image_gc_high = 85};
};

TEST_F(node_config_rules, the_api_server_may_have_a_default_ingress_port) { EXPECT_EQ(error(), ""); }

TEST_F(node_config_rules, required_listeners_conflict_only_on_overlapping_addresses) {
  config.listeners.push_back({listener_kind::etcd, "192.0.2.2", 443});
  EXPECT_EQ(error(), "");
  for (const auto* address : {"192.0.2.1", "::ffff:192.0.2.1", "0.0.0.0", "::"}) {
    config.listeners.back().address = address;
    EXPECT_THAT(error(), testing::EndsWith("(--api-address, --api-port) uses that port")) << address;
  }
}

TEST_F(node_config_rules, a_listener_that_can_select_another_port_has_no_conflict) {
  config.listeners[1].port = 10250;
  EXPECT_EQ(error(), "");
  config.listeners[0].port = config.listeners[1].port = 0;
  EXPECT_EQ(error(), "");
}

TEST_F(node_config_rules, a_chosen_ingress_port_must_differ_from_all_other_ports) {
  config.ingress_https = {10250};
  EXPECT_THAT(error(), testing::StartsWith("ingress-https-port is 10250, which Troupe itself uses"));
  config.ingress_https = {80};
  EXPECT_THAT(error(), testing::EndsWith("must differ"));
  EXPECT_TRUE(violated_rules(config).at(0).involves_default);
  config.ingress_http = config.ingress_https = {8080};
  EXPECT_FALSE(violated_rules(config).at(0).involves_default);
  config.ingress_http = config.ingress_https = {0};
  EXPECT_EQ(error(), "");
}

TEST_F(node_config_rules, the_grace_period_of_nodes_covers_a_late_renewal) {
  config.node_monitor_grace = std::chrono::seconds(15);
  EXPECT_EQ(error(), "");
  config.node_monitor_grace -= std::chrono::milliseconds(1);
  EXPECT_THAT(error(), testing::StartsWith("node-monitor-grace-period"));
}

TEST_F(node_config_rules, the_period_of_critical_pods_fits_into_the_shutdown) {
  config.shutdown_grace = config.critical_shutdown_grace = std::chrono::seconds(30);
  EXPECT_EQ(error(), "");
  config.critical_shutdown_grace = std::chrono::seconds(31);
  EXPECT_THAT(error(), testing::StartsWith("shutdown-grace-period-critical-pods"));
}

TEST_F(node_config_rules, only_a_chosen_low_threshold_can_exceed_the_high_one) {
  config.image_gc_high = 50;
  EXPECT_EQ(error(), "");
  config.image_gc_low = 50;
  EXPECT_EQ(error(), "");
  config.image_gc_low = 51;
  EXPECT_THAT(error(), testing::StartsWith("image-gc-low-threshold is 51"));
}

} // namespace
} // namespace troupe::policies::cluster
