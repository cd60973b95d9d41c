#include "tools/troupe/maintenance.hpp"
#include "actors/cluster/backup/backup.hpp"
#include "actors/cluster/manifests/applier.hpp"
#include "actors/kubelet/settings.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/backup_settings.hpp"
#include <filesystem>

namespace troupe::tools {

namespace {

/// Static pods must not also be created as ordinary pods.
bool holds_static_pods(const std::string& directory, const std::string& pod_manifest_path) {
  std::error_code error;
  const auto resolved = [&](const std::string& path) {
    return (std::filesystem::weakly_canonical(path, error) / "").string();
  };
  return !pod_manifest_path.empty() && resolved(pod_manifest_path).starts_with(resolved(directory));
}

} // namespace

maintenance_maker prepare_maintenance(const actors::cluster::cluster_config& config, const pki& keys) {
  const actors::backup::backup_config on_demand{identity_of(config, keys), {}};
  std::optional<actors::backup::schedule_config> backups;
  if (config.options.get<actors::backup::schedule_config>().interval.count() > 0)
    backups = unwrap(backup_schedule_of(config, keys));
  actors::cluster::applier_config manifests{config.node_name, nullptr};
  const auto& static_pods = config.options.get<actors::kubelet::kubelet_options>().pod_manifest_path;
  if (const auto path = config.data_dir + "/manifests"; !holds_static_pods(path, static_pods))
    manifests.source = actors::cluster::manifest_directory(path);

  return [=](const actors::environment_ptr& env, const actors::directory::directory_actor& directory) {
    std::vector out{actors::supervisor::child_of("backup", actors::backup::backup, env, directory, on_demand)};
    if (backups)
      out.push_back({.name = "backup_schedule", .make = [=, schedule = *backups](caf::event_based_actor* parent) {
                       return actors::backup::spawn_schedule(*parent, env, directory, schedule);
                     }});
    if (manifests.source)
      out.push_back({.name = "manifest_applier", .make = [=](caf::event_based_actor* parent) {
                       return actors::cluster::spawn_manifest_applier(*parent, env, directory, manifests);
                     }});
    return out;
  };
}

} // namespace troupe::tools
