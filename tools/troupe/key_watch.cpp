#include "tools/troupe/key_watch.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/key_files.hpp"
#include "tools/troupe/node_join.hpp"
#include "tools/troupe/node_placement.hpp"
#include <spdlog/spdlog.h>

namespace troupe::tools {

namespace {

void save_wanted_keys(const actors::cluster::cluster_config& config, const policies::cluster::key_status& recorded) {
  if (!recorded.creates) return unwrap(fetch_credentials(config, recorded.wanted.number));
  const auto directory = std::filesystem::path(config.data_dir) / "pki";
  const auto files = load_key_files(directory);
  if (keyring_in(files).version != recorded.wanted)
    save_key_files(directory, rotated(files, recorded.wanted, std::chrono::system_clock::now()));
}

} // namespace

bool key_watch::restart_due(bool serving) {
  std::error_code error;
  const auto modified = std::filesystem::last_write_time(config_.data_dir + "/roster.json", error);
  if (std::exchange(roster_time_, modified) != modified)
    for (const auto& node : saved_roster(config_.data_dir))
      if (node.id == config_.node_id) recorded_ = node.keys.value_or(policies::cluster::key_status{});
  const bool outdated = recorded_.wanted.number > std::max(running_.number, recorded_.running.number);
  const bool unreported = serving && running_.number > recorded_.running.number;
  const auto now = std::chrono::steady_clock::now();
  if (!outdated && !unreported) last_error_.clear();
  if ((!outdated && !unreported) || now < next_attempt_) return false;
  next_attempt_ = now + std::chrono::seconds(2);
  try {
    if (outdated)
      save_wanted_keys(config_, recorded_);
    else
      unwrap(report_key_version(config_, running_));
    return outdated;
  } catch (const command_error& failure) {
    if (std::exchange(last_error_, failure.what()) != failure.what())
      spdlog::warn("troupe: key_update_postponed why=\"{}\"", failure.what());
    return false;
  }
}

} // namespace troupe::tools
