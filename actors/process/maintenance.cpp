#include "actors/process/maintenance.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/backup/backup.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"
#include "actors/manifests/applier.hpp"
#include "actors/manifests/transfer.hpp"
#include "actors/process/backup_placement.hpp"
#include "actors/process/data_directory.hpp"
#include "actors/process/store_drill.hpp"
#include "actors/runtime/component.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/framework/command_error.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>

namespace troupe::actors::cluster {

/// Returns the bytes that must stay free in a directory so that this host evicts no pods, including a margin. The
/// result is 0 if eviction does not watch that file system, or if the host runs no kubelet. Blocks briefly.
[[nodiscard]] std::uintmax_t eviction_reserve(const cluster_config& config, const std::string& existing_directory);

namespace {

struct bucket_access {
  net::s3::bucket_config config;
  net::tls::context trust;
};

/// Reads the files each time, so that credentials can be replaced without a restart.
error_or<bucket_access> read_bucket_access(const backup_options& options) {
  const auto location = policies::cluster::parse_s3_url(options.s3_url);
  if (!location) return failure("--backup-s3-url", location.error());
  const auto credentials =
      net::user_files::read_text(options.s3_credentials_file).and_then(policies::cluster::parse_s3_credentials);
  if (!credentials) return failure("--backup-s3-credentials-file", credentials.error());
  const auto bundle =
      options.s3_ca_file.empty() ? error_or<std::string>() : net::user_files::read_pem(options.s3_ca_file);
  const auto trust = bundle.and_then([](const std::string& pem) { return net::tls::context::client({.ca_pem = pem}); });
  if (!trust) return failure("--backup-s3-ca-file", trust.error());
  return bucket_access{{*location, options.s3_region, *credentials}, *trust};
}

std::string backup_directory_of(const cluster_config& config) {
  const auto& chosen = config.options.get<backup_options>().directory;
  return chosen.empty() ? fmt::format("{}/{}", config.data_dir, scheduled_backups_name) : chosen;
}

/// Returns the device on which `path` is, or would be created.
dev_t device_for(std::filesystem::path path) {
  struct stat status = {};
  while (::stat(path.c_str(), &status) != 0 && path.has_relative_path())
    path = path.parent_path();
  return status.st_dev;
}

class this_backup_host final : public backup::backup_host {
public:
  explicit this_backup_host(cluster_config config) : config_(std::move(config)) {}

  [[nodiscard]] backup::directory_kind kind_of_directory() const override {
    const auto device = device_for(backup_directory_of(config_));
    const bool is_with_data = device == device_for(config_.data_dir);
    if (is_with_data && config_.options.get<backup_options>().directory.empty())
      return backup::directory_kind::disposable;
    if (is_below_missing_mount(backup_directory_of(config_))) return backup::directory_kind::unmounted;
    return is_with_data || device == device_for("/") ? backup::directory_kind::plain : backup::directory_kind::mounted;
  }

  [[nodiscard]] policies::cluster::survived_loss survives(const std::string& data,
                                                          const std::vector<std::string>& addresses) const override {
    const auto path = data.empty() ? "" : (std::filesystem::path(config_.data_dir) / data).string();
    const auto bucket = policies::cluster::parse_s3_url(config_.options.get<backup_options>().s3_url);
    if (!bucket) return directory_survives(backup_directory_of(config_), path);
    return bucket_survives(bucket->endpoint, path, addresses, config_.cluster_cidr + "," + config_.service_cidr);
  }

  [[nodiscard]] backup::drill_result drill(const storage::backup::reader::source& from) const override {
    const auto reserve = std::max(eviction_reserve(config_, config_.data_dir), std::uintmax_t{256} << 20);
    try {
      const auto drilled = drill_store(from, config_.data_dir, reserve);
      return {drilled.keys, drilled.volume_key};
    } catch (const unrestorable_backup& error) {
      return {.problem = error.what()};
    }
  }

private:
  cluster_config config_;
};

} // namespace

/// Returns the settings without the cluster's identity. If there is a schedule, it throws a `command_error` for flags
/// that do not fit together, or name a file that cannot be used.
backup::schedule_config backup_settings_of(const cluster_config& config) {
  const auto& options = config.options.get<backup_options>();
  auto out = config.options.get<backup::schedule_config>();
  out.cluster_id = config.cluster_id;
  out.node_name = config.node_name;
  out.host = std::make_shared<this_backup_host>(config);
  out.local = backup::directory_archive(backup_directory_of(config),
                                        [config](const std::string& path) { return eviction_reserve(config, path); });
  if (!options.s3_url.empty())
    out.open_remote = [options](const backup::bucket_options& use) {
      return read_bucket_access(options).map([&](const bucket_access& bucket) {
        return backup::bucket_archive(bucket.config, net::s3::curl_transport(bucket.trust, use.canceled), use.retries);
      });
    };
  if (out.interval.count() == 0) return out;
  if (options.s3_url.empty() != options.s3_credentials_file.empty())
    throw command_error("--backup-s3-url and --backup-s3-credentials-file must be used together");
  if (out.open_remote) unwrap(out.open_remote({}));
  return out;
}

std::uintmax_t eviction_reserve(const cluster_config& config, const std::string& existing_directory) {
  if (!runtime::runs_containers(config)) return 0;
  const auto& thresholds = config.options.get<kubelet::kubelet_options>().eviction_hard;
  const kubelet::disk_guard guard{config.data_dir, unwrap(policies::node::parse_thresholds(thresholds))};
  return guard.eviction_reserve(existing_directory);
}

namespace {

/// Static pods must not also be created as ordinary pods.
bool holds_static_pods(const std::string& directory, const std::string& pod_manifest_path) {
  std::error_code error;
  const auto resolved = [&](const std::string& path) {
    return (std::filesystem::weakly_canonical(path, error) / "").string();
  };
  return !pod_manifest_path.empty() && resolved(pod_manifest_path).starts_with(resolved(directory));
}

maintenance_maker prepare_manifest_monitor(const cluster_config& config) {
  const auto path = config.data_dir + "/manifests";
  if (holds_static_pods(path, config.options.get<kubelet::kubelet_options>().pod_manifest_path)) return {};
  return [path, name = config.node_name](const environment_ptr& env, const directory::directory_actor&) {
    const auto make = [=](caf::event_based_actor* parent) {
      return manifests::spawn_manifest_monitor(*parent, env, name, path);
    };
    std::vector<supervisor::child_spec> out;
    out.push_back({.name = "manifest_monitor", .make = make});
    return out;
  };
}

} // namespace

maintenance_maker prepare_maintenance(const cluster_config& config, const std::shared_ptr<const node_keys>& keys) {
  if (!config.runs(policies::cluster::component::apiserver)) return prepare_manifest_monitor(config);
  const auto identity = [config, keys] { return identity_of(config, *keys->get()); };
  const auto backups = backup_settings_of(config);
  const auto schedule = [backups, identity] {
    auto current = backups;
    current.session.about = policies::joining::encode(identity());
    return current;
  };
  manifests::applier_config manifests{config.node_name, nullptr};
  const auto& static_pods = config.options.get<kubelet::kubelet_options>().pod_manifest_path;
  const auto path = config.data_dir + "/manifests";
  const auto node = config.node_id;
  if (!holds_static_pods(path, static_pods)) manifests.source = manifests::manifest_directory(path);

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
      out.push_back({.name = "manifest_transfer", .make = [=](caf::event_based_actor* parent) {
                       return manifests::spawn_manifest_transfer(*parent, env, directory, node, path);
                     }});
    if (manifests.source)
      out.push_back({.name = "manifest_applier", .make = [=](caf::event_based_actor* parent) {
                       return manifests::spawn_manifest_applier(*parent, env, directory, manifests);
                     }});
    return out;
  };
}

} // namespace troupe::actors::cluster
