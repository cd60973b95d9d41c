#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/process/local_host.hpp"
#include "policies/framework/command_error.hpp"
#include "tests/actors/cluster/lifecycle/server.hpp"
#include "tools/troupe/settings.hpp"
#include <CLI/CLI.hpp>
#include <gtest/gtest.h>
#include <map>

namespace troupe::tools {

using actors::cluster::local_host, actors::cluster::machine;

namespace {

using actors::settings::persistence;

/// Returns a valid value other than the default. Only a setting with a syntax of its own needs an entry here.
std::string sample_value(const actors::settings::setting& row) {
  static const std::map<std::string_view, std::string> samples{
      {"DIR", "/srv/sample"},
      {"DIRS", "/srv/sample"},
      {"DURATION", "47s"},
      {"FILE", "/proc/self/exe"},
      {"IP", "192.0.2.7"},
      {"KEY=VALUE", "site=north"},
      {"RESOURCE=AMOUNT", "cpu=100m"},
      {"SIZE", "512Mi"},
      {"allowed-unsafe-sysctls", "kernel.msg*"},
      {"backup-s3-url", "https://s3.example.test/bucket"},
      {"cloud-provider", "external"},
      {"cluster-cidr", "10.42.0.0/16"},
      {"cluster-domain", "example.test"},
      {"components", "scheduler"},
      {"disable", "dns"},
      {"enable-admission-plugins", "DenyServiceExternalIPs"},
      {"eviction-hard", "none"},
      {"firewall-edits", "none"},
      {"ingress-trusted-proxies", "192.0.2.0/24"},
      {"kube-apiserver-arg", "enable-admission-plugins=DenyServiceExternalIPs"},
      {"load-balancer-pool", "192.0.2.240-192.0.2.250"},
      {"network", "wireguard"},
      {"node-taint", "site=north:NoSchedule"},
      {"prefer-programs", "host"},
      {"runtime", "hollow"},
      {"runtime-handlers", "sysbox=/usr/bin/sysbox-runc"},
      {"service-cidr", "10.43.0.0/16"},
      {"service-node-port-range", "1000-32767"},
      {"time-zone", "Asia/Kolkata"},
      {"tls-san", "api.example.test"},
      {"tracing-endpoint", "http://192.0.2.7:4318"}};
  for (const auto key : {row.name, row.value_name})
    if (samples.contains(key)) return samples.at(key);
  if (std::holds_alternative<bool*>(row.target)) return "true";
  if (!row.choices.empty()) return row.choices.front() == row.value() ? row.choices.back() : row.choices.front();
  return row.limits ? std::to_string(static_cast<int>(row.limits->first) + 1) : "7";
}

std::string setting_value(start_settings start, std::string_view name) {
  const auto table = settings_table(start);
  return std::ranges::find(table.rows(), name, &actors::settings::setting::name)->value();
}

/// The first node of a cluster that was created without flags.
struct existing_node : machine {
  existing_node() { unwrap(save_instance(config, local_host())); }

  [[nodiscard]] start_settings parse(std::vector<std::string> flags) const {
    CLI::App app;
    start_settings start;
    declare_node(app, start);
    app.parse(flags);
    start.cluster.data_dir = config.data_dir;
    return start;
  }

  /// Returns the settings with the configuration that the components get.
  [[nodiscard]] start_settings restart(const std::vector<std::string>& flags) const {
    auto start = parse(flags);
    start.cluster = unwrap(complete(start.cluster, local_host()));
    return start;
  }
};

TEST(restart_settings, every_setting_applies_after_a_restart_unless_it_is_fixed) {
  start_settings defaults;
  const auto table = settings_table(defaults);
  for (const auto& row : table.rows()) {
    if (row.name == "data-dir") continue; // Another directory is another node.
    const auto flag = fmt::format("--{}={}", row.name, sample_value(row));
    SCOPED_TRACE(flag);
    const existing_node node;
    const auto before = setting_value(node.restart({}), row.name);
    const auto wanted = setting_value(node.parse({flag}), row.name);
    EXPECT_TRUE(wanted != row.value() || row.choices.size() == 1);

    if (row.lifetime == persistence::fixed) {
      const auto saved = node.file("cluster.json");
      const bool is_rejected = row.applies_to == actors::settings::scope::cluster || row.name == "node-taint";
      EXPECT_EQ(complete(node.parse({flag}).cluster, local_host()).has_value(), !is_rejected);
      EXPECT_EQ(node.file("cluster.json"), saved);
      continue;
    }
    EXPECT_EQ(setting_value(node.restart({flag}), row.name), wanted);
    EXPECT_EQ(setting_value(node.restart({}), row.name), row.saved_key.empty() ? before : wanted);
  }
}

TEST(restart_settings, saved_settings_keep_their_format) {
  const existing_node node;
  const auto saved_after = [&](const std::vector<std::string>& flags) {
    return instance_document(node.restart(flags).cluster).at("options");
  };
  EXPECT_EQ(saved_after({"--tls-san=a.test", "--node-external-ip=192.0.2.7", "--node-label=a=b", "--max-pods=9",
                         "--system-reserved=cpu=1", "--kube-reserved=cpu=2", "--link-port=7"}),
            api::json::parse(R"({"tlsSANs": "a.test", "externalIP": "192.0.2.7", "labels": "a=b", "maxPods": 9,
                                 "systemReserved": "cpu=1", "kubeReserved": "cpu=2"})"));
  // CLI11 takes the arguments in reverse order.
  EXPECT_FALSE(saved_after({"", "--node-label"}).as_object().contains("labels"));
  EXPECT_EQ(api::string_at(saved_after({}), {"externalIP"}), "192.0.2.7");
  EXPECT_TRUE(saved_after({"", "--node-external-ip"}).at("externalIP").as_string().empty());
  EXPECT_EQ(node.restart({}).cluster.link_port, 7);
}

} // namespace
} // namespace troupe::tools
