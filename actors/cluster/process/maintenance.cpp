#include "actors/cluster/process/maintenance.hpp"
#include "actors/cluster/backup/backup.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/cluster/manifests/applier.hpp"
#include "actors/cluster/process/backup_settings.hpp"
#include "actors/kubelet/settings.hpp"
#include "policies/framework/command_error.hpp"
#include <filesystem>

namespace troupe::actors::cluster {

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

maintenance_maker prepare_maintenance(const cluster_config& config, const std::shared_ptr<const node_keys>& keys) {
  const auto identity = [config, keys] { return identity_of(config, *keys->get()); };
  const auto backups = backup_settings_of(config);
  const auto schedule = [backups, identity] {
    auto current = backups;
    current.session.about = policies::joining::encode(identity());
    return current;
  };
  applier_config manifests{config.node_name, nullptr};
  const auto& static_pods = config.options.get<kubelet::kubelet_options>().pod_manifest_path;
  if (const auto path = config.data_dir + "/manifests"; !holds_static_pods(path, static_pods))
    manifests.source = manifest_directory(path);

  return [=](const environment_ptr& env, const directory::directory_actor& directory) {
    const auto on_demand = [=](caf::event_based_actor* parent) {
      return parent->spawn(backup::backup, env, directory,
                           backup::backup_config{.identity = identity(), .session = {}, .schedule = schedule()});
    };
    const auto scheduled = [=](caf::event_based_actor* parent) {
      return backup::spawn_schedule(*parent, env, directory, schedule());
    };
    // New keys abort a running backup, whose keys might not decrypt all of its values.
    std::vector<supervisor::child_spec> out;
    out.push_back({.name = "backup", .make = on_demand, .restart_on = keys->reloads()});
    if (backups.interval.count() > 0)
      out.push_back({.name = "backup_schedule", .make = scheduled, .restart_on = keys->reloads()});
    if (manifests.source)
      out.push_back({.name = "manifest_applier", .make = [=](caf::event_based_actor* parent) {
                       return spawn_manifest_applier(*parent, env, directory, manifests);
                     }});
    return out;
  };
}

} // namespace troupe::actors::cluster
