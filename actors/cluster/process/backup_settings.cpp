#include "actors/cluster/process/backup_settings.hpp"
#include "actors/cluster/process/backup_placement.hpp"
#include "actors/cluster/process/data_directory.hpp"
#include "actors/cluster/process/disk_reserve.hpp"
#include "actors/cluster/process/store_drill.hpp"
#include "net/user_files/text_file.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>

namespace troupe::actors::cluster {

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

backup::schedule_config backup_settings_of(const cluster_config& config) {
  const auto& options = config.options.get<backup_options>();
  auto out = config.options.get<backup::schedule_config>();
  out.cluster_id = config.cluster_id;
  out.node_name = config.node_name;
  out.host = std::make_shared<this_backup_host>(config);
  out.local = backup::directory_archive(backup_directory_of(config),
                                        [config](const std::string& path) { return eviction_reserve(config, path); });
  if (!options.s3_url.empty())
    out.open_remote = [options](net::curl::session_limits limits) {
      return read_bucket_access(options).map([&](const bucket_access& bucket) {
        return backup::bucket_archive(bucket.config, bucket.trust, std::move(limits));
      });
    };
  if (out.interval.count() == 0) return out;
  if (options.s3_url.empty() != options.s3_credentials_file.empty())
    throw command_error("--backup-s3-url and --backup-s3-credentials-file must be used together");
  if (out.open_remote) unwrap(out.open_remote({}));
  return out;
}

} // namespace troupe::actors::cluster
