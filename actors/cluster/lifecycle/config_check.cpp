#include "actors/cluster/lifecycle/config_check.hpp"
#include "actors/cluster/assembly/planned_listeners.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/proxy/ingress/router.hpp"
#include "actors/store/component.hpp"
#include "actors/store/etcd/listener.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

std::string value_in(const settings::table& table, std::string_view name) {
  const auto found = std::ranges::find(table.rows(), name, &settings::setting::name);
  invariant(found != table.rows().end(), "a rule names only settings that exist");
  return found->value();
}

policies::cluster::checked_config checked_values_of(cluster_config config) {
  cluster_config unset;
  settings::table table(config), default_table(unset);
  declare_settings(table);
  declare_settings(default_table);
  const auto duration = [&](const char* name) { return text::parse_duration_with_days(value_in(table, name)).value(); };
  const auto percent = [&](const char* name) {
    return text::parse_integer<std::int64_t>(value_in(table, name)).value();
  };
  policies::cluster::checked_config out{.listeners = planned_listeners(config),
                                        .node_monitor_grace = duration("node-monitor-grace-period"),
                                        .shutdown_grace = duration("shutdown-grace-period"),
                                        .critical_shutdown_grace = duration("shutdown-grace-period-critical-pods"),
                                        .image_gc_high = percent("image-gc-high-threshold")};
  if (const char* low = "image-gc-low-threshold"; value_in(table, low) != value_in(default_table, low))
    out.image_gc_low = percent(low);
  if (!config.runs(component::ingress)) return out;
  const auto& ports = config.options.get<ingress::router_config>();
  const ingress::router_config defaults;
  out.ingress_http = {ports.http_port, ports.http_port == defaults.http_port};
  out.ingress_https = {ports.https_port, ports.https_port == defaults.https_port};
  return out;
}

/// The first backup creates the directory and its parents.
error_or<> check_backup_directory(const std::string& directory, node_disk& disk) {
  std::filesystem::path existing = directory;
  while (existing.has_relative_path() && !disk.exists(existing))
    existing = existing.parent_path();
  if (!existing.has_relative_path()) return {};
  if (const auto listed = disk.list(existing); !listed) return failure("backup-dir is not usable", listed.error());
  return {};
}

} // namespace

std::vector<config_error> find_config_errors(const cluster_config& config, node_disk* disk) {
  auto out = violated_rules(checked_values_of(config));
  if (const auto valid = check_etcd_flag(config); !valid && !ignores_etcd_flag(config))
    out.push_back({valid.error().message()});
  if (disk == nullptr || !config.runs(component::apiserver)) return out;
  if (const auto usable = check_backup_directory(config.options.get<backup_options>().directory, *disk); !usable)
    out.push_back({usable.error().message()});
  return out;
}

error_or<> check_config_change(const cluster_config& before, const cluster_config& after, node_disk& disk) {
  const bool moves_backups =
      before.options.get<backup_options>().directory != after.options.get<backup_options>().directory;
  auto errors = find_config_errors(after, moves_backups ? &disk : nullptr);
  if (errors.empty()) return {};
  for (const auto& existing : find_config_errors(before, nullptr))
    std::erase(errors, existing);
  return require_no_errors(errors);
}

error_or<> require_no_errors(const std::vector<config_error>& errors) {
  if (errors.empty()) return {};
  std::vector<std::string> messages(errors.size());
  std::ranges::transform(errors, messages.begin(), &config_error::message);
  return failure(error_code::invalid_argument, text::join(messages, "; "));
}

error_or<> check_etcd_flag(const cluster_config& config) {
  const auto& address = config.options.get<store::etcd_options>().listen;
  if (address.empty()) return {};
  if (auto where = etcd::parse_endpoint(address); !where) return failure("--etcd-listen", where.error());
  if (config.components().has_all(policies::cluster::trusted_components)) return {};
  if (config.control_plane) return failure("--etcd-listen: the etcd API needs both store and apiserver on this host");
  return failure("--etcd-listen: only control-plane nodes run the store; use the flag on one of them");
}

bool ignores_etcd_flag(const cluster_config& config) {
  return config.generation > 1 && !config.components().has_all(policies::cluster::trusted_components);
}

} // namespace troupe::actors::cluster
