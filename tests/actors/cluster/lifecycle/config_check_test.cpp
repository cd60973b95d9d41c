#include "actors/cluster/assembly/planned_listeners.hpp"
#include "actors/cluster/lifecycle/config_check.hpp"
#include "actors/cluster/settings/catalog.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

cluster_config config_with_stored(const stored_settings::value_map& values) {
  cluster_config config;
  EXPECT_TRUE(apply_settings(config, values).has_value());
  return config;
}

TEST(config_check, the_defaults_and_the_longest_durations_are_valid) {
  EXPECT_TRUE(find_config_errors(cluster_config(), &local_disk()).empty());
  EXPECT_TRUE(find_config_errors(config_with_stored({{"node-monitor-grace-period", "7d"}}), nullptr).empty());
}

TEST(config_check, an_existing_error_does_not_block_another_change) {
  const auto before = config_with_stored({{"node-monitor-grace-period", "5s"}});
  EXPECT_FALSE(check_config_change({}, before, local_disk()).has_value());
  const auto with_port = [](const char* port) {
    return config_with_stored({{"node-monitor-grace-period", "5s"}, {"ingress-http-port", port}});
  };
  EXPECT_TRUE(check_config_change(before, with_port("8080"), local_disk()).has_value());
  EXPECT_FALSE(check_config_change(before, with_port("6443"), local_disk()).has_value());
}

TEST(config_check, the_backup_directory_need_not_exist_but_must_not_be_in_a_file) {
  const auto is_usable = [](const std::string& directory) {
    return check_config_change({}, config_with_stored({{"backup-dir", directory}}), local_disk()).has_value();
  };
  EXPECT_TRUE(is_usable(testing::TempDir() + "missing/backups"));
  EXPECT_FALSE(is_usable("/dev/null"));
  EXPECT_FALSE(is_usable("/dev/null/backups"));
}

TEST(planned_listeners, include_every_port_that_pods_and_services_must_avoid) {
  cluster_config config;
  config.kubelet_port = 40'000;
  config.link_port = 7443;
  config.api_port = 6443;
  const std::vector<std::uint16_t> expected{7443, 6443, 40'000, policies::services::cluster_dns_port, 10256, 10249};
  EXPECT_EQ(protected_ports(planned_listeners(config)), expected);
}

} // namespace
} // namespace troupe::actors::cluster
