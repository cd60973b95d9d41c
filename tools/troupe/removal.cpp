#include "tools/troupe/removal.hpp"
#include "actors/kubelet/offline/state_disk.hpp"
#include "net/certificates/files.hpp"
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "tools/options/shell_word.hpp"
#include "tools/troupe/background.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/node_join.hpp"
#include "tools/troupe/node_placement.hpp"
#include "tools/troupe/run.hpp"
#include <chrono>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::tools {

namespace {

namespace json = api::json;

std::filesystem::path file_in(const std::string& data_dir) { return std::filesystem::path(data_dir) / "removed.json"; }

} // namespace

std::string rejoin_command(const std::string& data_dir) {
  std::string roles;
  if (const auto node = load_instance(data_dir); node && node->components() != policies::cluster::worker_components)
    roles = " " + policies::joining::placement_flag(node->components());
  return fmt::format("troupe node --join TOKEN{} --data-dir {}", roles, shell_word(data_dir));
}

std::string removed_text(const std::string& data_dir) {
  return fmt::format("this node was removed from the cluster; to join it again, run 'troupe node reset --data-dir {}' "
                     "and then '{}'",
                     shell_word(data_dir), rejoin_command(data_dir));
}

void note_removal(const std::string& data_dir) {
  if (noted_removal(data_dir)) return;
  auto now = std::chrono::time_point_cast<api::duration>(std::chrono::system_clock::now());
  json::object document{{"noted", api::format_time(now)}};
  auto ok = net::certificates::save_public(file_in(data_dir), json::serialize(document) + "\n");
  if (!ok) spdlog::warn("troupe: removal_not_noted why=\"{}\"", ok.error().message);
}

std::optional<std::string> noted_removal(const std::string& data_dir) {
  auto text = net::certificates::load(file_in(data_dir));
  if (std::error_code unknown; !text)
    return std::filesystem::exists(file_in(data_dir), unknown) ? std::optional<std::string>("") : std::nullopt;
  boost::system::error_code error;
  auto document = json::parse(*text, error);
  return error ? std::string() : std::string(api::string_at(document, {"noted"}));
}

void forget_removal(const std::string& data_dir) {
  std::error_code error;
  std::filesystem::remove(file_in(data_dir), error);
  if (error) spdlog::warn("troupe: removal_not_cleared why=\"{}\"", error.message());
}

int leave_cluster(const actors::cluster::cluster_config& config) {
  note_removal(config.data_dir);
  spdlog::error("troupe: removed node={} name={} why=\"this node was removed from the cluster\"", config.node_id,
                config.node_name);
  actors::kubelet::state_file_in(config.data_dir)->remove();
  for (auto& what : clear_machine(config, false))
    spdlog::warn("troupe: could not remove {}", what);
  complain(removed_text(config.data_dir));
  return status_removed;
}

int turned_away(const start_settings& s, const std::string& why) {
  starter(s.ready_fd).failed(why);
  std::error_code error;
  auto config = load_instance(std::filesystem::weakly_canonical(s.cluster.data_dir, error).string());
  if (!config || !noted_removal(config->data_dir)) return complain(why);
  auto lock = data_dir_lock::take(config->data_dir); // Another process of this node learns it by itself.
  return lock ? leave_cluster(*config) : complain(why);
}

actors::join::standing_config standing_of(const actors::cluster::cluster_config& config,
                                          std::function<void()> removed) {
  actors::join::standing_config out;
  out.ask = [config] { return ask_standing(config); };
  out.removed = std::move(removed);
  for (const auto& node : saved_roster(config.data_dir))
    if (node.id == config.node_id) out.unrecorded = !is_recorded(config, node);
  // The others take over its vote and answer what it has begun.
  if (config.control_plane) out.grace = std::chrono::seconds(10);
  return out;
}

} // namespace troupe::tools
