#include "actors/cluster/lifecycle/removal.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/text/shell_word.hpp"
#include <chrono>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

namespace json = api::json;

std::filesystem::path file_in(const std::string& data_dir) { return std::filesystem::path(data_dir) / "removed.json"; }

} // namespace

std::string rejoin_command(const std::string& data_dir, node_disk& disk) {
  std::string roles;
  if (const auto node = load_instance(data_dir, disk);
      node && node->components() != policies::cluster::worker_components)
    roles = " " + policies::joining::placement_flag(node->components());
  return fmt::format("troupe node --join TOKEN{} --data-dir {}", roles, text::shell_word(data_dir));
}

std::string removed_text(const std::string& data_dir, node_disk& disk) {
  return fmt::format("this node was removed from the cluster; to join it again, run 'troupe node reset --data-dir {}' "
                     "and then '{}'",
                     text::shell_word(data_dir), rejoin_command(data_dir, disk));
}

void note_removal(const std::string& data_dir, node_host& host) {
  if (noted_removal(data_dir, host.disk())) return;
  const json::object document{{"noted", api::format_time(std::chrono::time_point_cast<api::duration>(host.now()))}};
  if (const auto saved = host.disk().save_public(file_in(data_dir), json::serialize(document) + "\n"); !saved)
    spdlog::warn("troupe: removal_not_noted why=\"{}\"", saved.error().message);
}

std::optional<std::string> noted_removal(const std::string& data_dir, node_disk& disk) {
  if (!disk.stamp(file_in(data_dir))) return std::nullopt;
  boost::system::error_code error;
  const auto document = json::parse(disk.load(file_in(data_dir)).value_or(""), error);
  return error ? std::string() : std::string(api::string_at(document, {"noted"}));
}

void forget_removal(const std::string& data_dir, node_disk& disk) {
  if (const auto removed = disk.remove(file_in(data_dir)); !removed)
    spdlog::warn("troupe: removal_not_cleared why=\"{}\"", removed.error().message);
}

void leave_cluster(const cluster_config& config, node_host& host) {
  note_removal(config.data_dir, host);
  spdlog::error("troupe: removed node={} name={} why=\"this node was removed from the cluster\"", config.node_id,
                config.node_name);
  host.remove_pods(config, /*gracefully=*/false);
}

} // namespace troupe::actors::cluster
