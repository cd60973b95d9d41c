#include "actors/apiserver/context.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/settings/catalog.hpp"
#include "actors/framework/settings/table.hpp"
#include "net/discovery/secret.hpp"
#include "policies/cluster/settings/local_copy.hpp"
#include "policies/cluster/settings/rollout.hpp"
#include "tests/storage/engine/scratch.hpp"
#include <fstream>
#include <gtest/gtest.h>

namespace troupe::actors::cluster {
namespace {

void write_setting_file(const std::filesystem::path& path, const std::string& content) {
  std::filesystem::create_directories(path.parent_path());
  std::ofstream(path) << content;
}

TEST(stored_rows, every_cluster_row_is_stored_and_accepts_its_default) {
  process_config config;
  settings::table table(config);
  declare_settings(table);
  for (const auto& row : table.rows()) {
    const bool is_stored = row.applies_to == settings::scope::cluster && row.lifetime != settings::persistence::fixed &&
                           row.name != "kube-apiserver-arg";
    ASSERT_EQ(settings_catalog().definitions.contains(row.name), is_stored) << row.name;
    if (!is_stored) continue;
    const std::string name(row.name);
    EXPECT_EQ(settings_catalog().parse(name, row.value()).value_or("rejected"), row.value()) << name;
    EXPECT_TRUE(row.format || !name.ends_with("-file")) << name;
    EXPECT_FALSE(row.format && settings_catalog().parse(name, "not\nvalid").has_value()) << name;
  }
  EXPECT_TRUE(overriding_flags(config).empty());
}

TEST(stored_rows, every_host_row_is_bound_to_components_or_affects_only_its_host) {
  const std::set<std::string_view> local{"api-port",
                                         "api-address",
                                         "node-name",
                                         "node-ip",
                                         "node-interface",
                                         "link-port",
                                         "link-silence-ms",
                                         "memory-budget",
                                         "pod-manifest-path",
                                         "offline-autonomy",
                                         "allowed-unsafe-sysctls",
                                         "eviction-hard",
                                         "swap-behavior",
                                         "container-log-max-size",
                                         "container-log-max-files",
                                         "shutdown-grace-period",
                                         "shutdown-grace-period-critical-pods",
                                         "image-gc-high-threshold",
                                         "image-gc-low-threshold",
                                         "max-parallel-image-pulls",
                                         "image-credential-provider-config",
                                         "image-credential-provider-bin-dir",
                                         "node-external-ip",
                                         "node-label",
                                         "node-taint",
                                         "max-pods",
                                         "system-reserved",
                                         "kube-reserved",
                                         "hollow-nodes",
                                         "prefer-programs",
                                         "firewall-edits",
                                         "runtime",
                                         "cni-conf-dir",
                                         "cni-bin-dir",
                                         "runtime-handlers",
                                         "hollow-delay-ms"};
  process_config config;
  settings::table table(config);
  declare_settings(table);
  for (const auto& row : table.rows()) {
    if (row.applies_to != settings::scope::host) continue;
    EXPECT_EQ(row.bound_components.empty(), local.contains(row.name)) << row.name << ": use bound_to, or list it here";
  }
  EXPECT_TRUE(host_bound_flags(config).empty());
}

TEST(stored_rows, the_last_host_with_a_bound_setting_keeps_its_components) {
  const stored_settings::host_report with_etcd{.host_bound = {{"etcd-listen", "0.0.0.0:2379"}}};
  stored_settings::rollout plan(settings_catalog());
  plan.hosts.push_back({1, "n1", policies::cluster::control_plane_components, false, with_etcd});
  plan.hosts.push_back({2, "n2", policies::cluster::control_plane_components});
  EXPECT_TRUE(plan.lost_flags(1, {component::scheduler}).empty());
  EXPECT_FALSE(plan.lost_flags(1, {component::store}).empty());
  plan.hosts[1].report = with_etcd;
  EXPECT_TRUE(plan.lost_flags(1, {component::store}).empty());
}

TEST(stored_rows, the_discovery_secret_outlasts_its_flag_and_reaches_only_upgraded_api_servers) {
  const stored_settings::value_map secret{
      {stored_settings::discovery_setting, net::discovery::make_secret(net::certificates::system_random())}};
  stored_settings::rollout plan(settings_catalog());
  plan.hosts.push_back({1, "n1", policies::cluster::control_plane_components});
  plan.hosts.push_back({2, "n2", policies::cluster::worker_components});
  const stored_settings::host_report upgraded{.knows_extensions = true};
  EXPECT_EQ(plan.sync(1, {upgraded, secret}).values, secret);
  plan.state = stored_settings::read_rollout(to_json(plan.state)).value();
  EXPECT_EQ(plan.sync(1, {upgraded}).values, secret);
  EXPECT_TRUE(plan.sync(2, {upgraded}).values.empty());
  EXPECT_TRUE(plan.sync(1, {}).values.empty());
  const stored_settings::local_copy copy{.applied = {secret}};
  EXPECT_TRUE(stored_settings::decode_local_copy(encode(copy), "", 0).value() == copy);
}

TEST(stored_rows, a_cluster_keeps_the_zone_of_its_first_host_and_hides_it_from_older_releases) {
  const stored_settings::value_map zone{{"time-zone", "Asia/Kolkata"}}, flag{{"time-zone", "Europe/Paris"}};
  const stored_settings::host_report older{.knows_extensions = true}, upgraded{.generation = 2};
  stored_settings::rollout plan(settings_catalog());
  plan.hosts.push_back({1, "n1", policies::cluster::control_plane_components});
  EXPECT_EQ(plan.sync(1, {.report = upgraded, .time_zone = "Asia/Kolkata"}).values, zone);
  plan.state = stored_settings::read_rollout(to_json(plan.state)).value();
  EXPECT_TRUE(plan.sync(1, {older}).values.empty());
  EXPECT_EQ(plan.sync(1, {.report = upgraded, .time_zone = "Europe/Paris"}).values, zone);
  EXPECT_EQ(plan.sync(1, {upgraded, flag}).values, flag);
  EXPECT_EQ(plan.sync(1, {upgraded}).values, flag);
  const stored_settings::local_copy copy{.applied = {zone}};
  EXPECT_NE(encode(copy).find(R"("extensions2":{"time-zone")"), std::string::npos);
  EXPECT_TRUE(stored_settings::decode_local_copy(encode(copy), "", 0).value() == copy);
}

TEST(stored_rows, a_host_starts_with_a_stored_zone_that_it_lacks) {
  cluster_config config;
  EXPECT_TRUE(apply_settings(config, {{"time-zone", "Europe/Atlantis"}}).has_value());
  EXPECT_FALSE(settings_catalog().parse("time-zone", "Europe/Atlantis").has_value());
}

TEST(stored_rows, default_tolerations_reach_the_api_server) {
  cluster_config config;
  const stored_settings::value_map values{{"default-not-ready-toleration-seconds", "0"},
                                          {"default-unreachable-toleration-seconds", "20"}};
  ASSERT_TRUE(apply_settings(config, values).has_value());
  EXPECT_EQ(config.options.get<apiserver::server_context>().tolerations.not_ready, 0U);
  EXPECT_EQ(config.options.get<apiserver::server_context>().tolerations.unreachable, 20U);
  EXPECT_FALSE(settings_catalog().parse("default-not-ready-toleration-seconds", "-1").has_value());
}

TEST(stored_rows, values_are_validated_like_flags) {
  const stored_settings::value_map invalid{{"api-vip", "127.0.0.1"},
                                           {"backup-dir", "relative"},
                                           {"backup-retention", "501"},
                                           {"enable-admission-plugins", "Unknown"},
                                           {"ingress-http-port", "65536"},
                                           {"node-eviction-rate", "nan"},
                                           {"oidc-signing-algs", "RS256,none"},
                                           {"tls-san", "a b"}};
  for (const auto& [name, value] : invalid) {
    EXPECT_FALSE(settings_catalog().parse(name, value).has_value()) << name;
  }
  EXPECT_EQ(settings_catalog().parse("node-monitor-grace-period", "60s\n").value(), "1m");
  EXPECT_FALSE(settings_catalog().check_constraints({{"oidc-client-id", "troupe"}}).has_value());
}

TEST(stored_rows, durations_and_sizes_get_the_form_that_older_releases_read) {
  const char* const samples[][3] = {{"backup-interval", "1.5d", "36h"},
                                    {"backup-interval", "0s", "0"},
                                    {"backup-interval", "1.5s", "2s"},
                                    {"node-monitor-grace-period", "20.5s", "20500ms"},
                                    {"default-not-ready-toleration-seconds", "5m", "300"},
                                    {"audit-log-maxage", "30", "30"},
                                    {"audit-log-maxage", "36h", "2"},
                                    {"audit-log-maxsize", "100", "100"},
                                    {"audit-log-maxsize", "1G", "954"},
                                    {"authentication-token-webhook-cache-ttl", "1.5m", "1m30s"},
                                    {"authentication-token-webhook-cache-ttl", "120s", "120s"}};
  for (const auto& [name, input, stored] : samples) {
    EXPECT_EQ(settings_catalog().parse(name, input).value(), stored) << name;
    EXPECT_EQ(read_setting(name, input).value(), stored) << name;
  }
}

TEST(stored_rows, a_stored_value_does_not_become_a_flag) {
  cluster_config config;
  ASSERT_TRUE(apply_settings(config, {{"tls-san", "api.example.test"}}).has_value());
  EXPECT_EQ(config.api_listener().tls_sans, "api.example.test");
  EXPECT_TRUE(overriding_flags(config).empty());
  settings::table table(config);
  declare_settings(table);
  EXPECT_TRUE(table.saved_values().empty());
}

TEST(stored_rows, a_kubeconfig_embeds_the_files_of_its_current_context) {
  const storage::engine::test::scratch directory;
  const std::filesystem::path root = directory.path();
  const std::string name = "authorization-webhook-config-file", original = R"(
current-context: x
contexts: [{name: x, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "https://webhook.example.test"}}]
users: [{name: u, user: {tokenFile: token}}, {name: other, user: {token: unrelated}}])";
  write_setting_file(root / "config", original);
  EXPECT_FALSE(read_setting(name, root / "config").has_value());
  write_setting_file(root / "token", "hunter2\n");
  const auto value = read_setting(name, root / "config").value();
  EXPECT_NE(value.find(R"("token":"hunter2")"), std::string::npos);
  EXPECT_EQ(value.find("unrelated"), std::string::npos);
  EXPECT_TRUE(settings_catalog().parse(name, value).has_value());
  EXPECT_FALSE(settings_catalog().parse(name, original).has_value());
}

TEST(stored_rows, a_hosts_directory_embeds_the_files_that_it_names) {
  const storage::engine::test::scratch directory;
  const std::filesystem::path root = directory.path();
  const std::string name = "registry-hosts-dir";
  write_setting_file(root / "ca.crt", "certificate");
  write_setting_file(root / "certs.d/docker.io/hosts.toml", "ca = '" + (root / "ca.crt").string() + "'");
  const auto value = read_setting(name, root / "certs.d").value();
  EXPECT_TRUE(settings_catalog().parse(name, value).has_value());
  const stored_settings::value_map expected{{name + "/docker.io/hosts.toml", "ca = 'embedded-1.pem'"},
                                            {name + "/docker.io/embedded-1.pem", "certificate"}};
  EXPECT_EQ(settings_files({{name, value}}), expected);
  for (const auto* invalid : {"../file: x", "/file: x", "a/../../file: x", "a/hosts.toml: ca = 'missing.crt'"}) {
    EXPECT_FALSE(settings_catalog().parse(name, invalid).has_value()) << invalid;
  }
}

} // namespace
} // namespace troupe::actors::cluster
