#include "tools/troupe/backup_settings.hpp"
#include "policies/cluster/join/token.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/data_directory.hpp"
#include "tools/troupe/flag_group.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

using actors::backup::outcome;
using actors::backup::remote_archive;
using actors::cluster::backup_options;

/// Reads the files each time, so that credentials can be replaced without a restart.
outcome<std::unique_ptr<remote_archive>> open_bucket(const backup_options& options, net::curl::session_limits limits) {
  const auto location = policies::cluster::parse_s3_url(options.s3_url);
  if (!location) return tl::unexpected("--backup-s3-url: " + location.error());
  const auto credentials = read_text(options.s3_credentials_file).and_then(policies::cluster::parse_s3_credentials);
  if (!credentials) return tl::unexpected("--backup-s3-credentials-file: " + credentials.error());
  const auto bundle = options.s3_ca_file.empty() ? outcome<std::string>() : read_pem(options.s3_ca_file);
  const auto trust = bundle.and_then([](const std::string& pem) { return net::tls::context::client({.ca_pem = pem}); });
  if (!trust) return tl::unexpected("--backup-s3-ca-file: " + trust.error());
  return actors::backup::bucket_archive({*location, options.s3_region, *credentials}, *trust, std::move(limits));
}

} // namespace

void declare_scheduled_backups(CLI::App& app, backup_options& options) {
  using policies::joining::parse_ttl;
  const flag_group group(app, "Scheduled backups (on hosts with an API server)");
  const auto absolute = [](const std::string& path) {
    return path.empty() ? path : std::filesystem::absolute(path).lexically_normal().string();
  };
  const auto set_interval = [&options](const std::string& text) { options.interval_s = parse_ttl(text).value_or(0); };
  group
      .add_function<std::string>("--backup-interval", "DURATION", set_interval, "Time between backups; 0 disables them")
      ->check(
          [](const std::string& text) { return parse_ttl(text) ? "" : text + " is not a duration such as 6h or 1d"; })
      ->default_str("12h");
  group.add_with_default("--backup-retention", "COUNT", options.retention,
                         "Number of this host's backups to keep in the directory and in the bucket",
                         CLI::Range(1, 500));
  group.add("--backup-dir", "DIR", options.directory, "Directory for backups (default: <data-dir>/scheduled-backups)")
      ->transform(absolute);
  group.add("--backup-s3-url", "URL", options.s3_url, "S3 bucket to copy backups to, as https://HOST/BUCKET/FOLDER");
  group.add("--backup-s3-credentials-file", "FILE", options.s3_credentials_file, "AWS credentials file for the bucket")
      ->transform(absolute);
  group.add_with_default("--backup-s3-region", "REGION", options.s3_region, "Region of the bucket");
  group
      .add("--backup-s3-ca-file", "FILE", options.s3_ca_file,
           "CA bundle to verify the server (default: the system CAs)")
      ->transform(absolute);
}

tl::expected<actors::backup::schedule_config, std::string>
backup_schedule_of(const actors::cluster::cluster_config& config, const pki& keys) {
  const auto& options = config.backups;
  if (options.s3_url.empty() != options.s3_credentials_file.empty())
    return tl::unexpected<std::string>("--backup-s3-url and --backup-s3-credentials-file must be used together");
  actors::backup::schedule_config out{config.cluster_id, config.node_name, std::chrono::seconds(options.interval_s),
                                      options.retention};
  out.session.about = policies::joining::encode(identity_of(config, keys));
  out.local = actors::backup::directory_archive(
      options.directory.empty() ? fmt::format("{}/{}", config.data_dir, scheduled_backups_name) : options.directory);
  if (options.s3_url.empty()) return out;
  out.open_remote = [options](net::curl::session_limits limits) { return open_bucket(options, std::move(limits)); };
  return out.open_remote({}).map([&](const auto&) { return out; });
}

} // namespace troupe::tools
