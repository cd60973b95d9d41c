#include "actors/cluster/process/backup_settings.hpp"
#include "actors/cluster/process/data_directory.hpp"
#include "net/user_files/text_file.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

using backup::outcome;
using backup::remote_archive;

/// Reads the files each time, so that credentials can be replaced without a restart.
outcome<std::unique_ptr<remote_archive>> open_bucket(const backup_options& options, net::curl::session_limits limits) {
  const auto location = policies::cluster::parse_s3_url(options.s3_url);
  if (!location) return tl::unexpected("--backup-s3-url: " + location.error());
  const auto credentials =
      net::user_files::read_text(options.s3_credentials_file).and_then(policies::cluster::parse_s3_credentials);
  if (!credentials) return tl::unexpected("--backup-s3-credentials-file: " + credentials.error());
  const auto bundle =
      options.s3_ca_file.empty() ? outcome<std::string>() : net::user_files::read_pem(options.s3_ca_file);
  const auto trust = bundle.and_then([](const std::string& pem) { return net::tls::context::client({.ca_pem = pem}); });
  if (!trust) return tl::unexpected("--backup-s3-ca-file: " + trust.error());
  return backup::bucket_archive({*location, options.s3_region, *credentials}, *trust, std::move(limits));
}

} // namespace

tl::expected<backup::schedule_config, std::string> backup_schedule_of(const cluster_config& config, const pki& keys) {
  const auto& options = config.options.get<backup_options>();
  if (options.s3_url.empty() != options.s3_credentials_file.empty())
    return tl::unexpected<std::string>("--backup-s3-url and --backup-s3-credentials-file must be used together");
  auto out = config.options.get<backup::schedule_config>();
  out.cluster_id = config.cluster_id;
  out.node_name = config.node_name;
  out.session.about = policies::joining::encode(identity_of(config, keys));
  out.local = backup::directory_archive(
      options.directory.empty() ? fmt::format("{}/{}", config.data_dir, scheduled_backups_name) : options.directory);
  if (options.s3_url.empty()) return out;
  out.open_remote = [options](net::curl::session_limits limits) { return open_bucket(options, std::move(limits)); };
  return out.open_remote({}).map([&](const auto&) { return out; });
}

} // namespace troupe::actors::cluster
