#include "actors/cluster/runtime.hpp"
#include "actors/ingress/driver.hpp"
#include "actors/kubelet/pod_files.hpp"
#include "actors/kubelet/pod_mounts.hpp"
#include "actors/network/purge.hpp"
#include "actors/network_policy/kernel.hpp"
#include "actors/proxy/purge.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/removal.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/service.hpp"
#include "tools/troupe/up.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

namespace json = api::json;
using actors::cluster::cluster_config;

/// A mount point is emptied, and stays.
bool clear(const std::filesystem::path& what, std::error_code& error) {
  std::filesystem::remove_all(what, error);
  std::error_code unseen;
  return !error || std::filesystem::is_empty(what, unseen);
}

/// Only what a cluster made: a mistyped directory must not be emptied. The file that tells it goes last, so that a
/// purge that failed can be repeated.
tl::expected<void, std::string> remove_data(const std::string& folder) {
  const auto mark = std::filesystem::path(folder) / "cluster.json";
  if (!std::filesystem::exists(mark))
    return tl::make_unexpected(fmt::format("{} is not a cluster's data directory; nothing removed", folder));
  std::error_code error;
  for (auto& entry : std::filesystem::directory_iterator(folder, error))
    if (entry.path() != mark && !clear(entry.path(), error))
      return tl::make_unexpected(fmt::format("remove {}: {}", entry.path().string(), error.message()));
  if (error || !clear(folder, error)) return tl::make_unexpected(fmt::format("remove {}: {}", folder, error.message()));
  return {};
}

std::string folder_of(const std::string& data_dir) {
  std::error_code error;
  return std::filesystem::weakly_canonical(data_dir, error).string();
}

} // namespace

std::vector<std::string> clear_machine(const cluster_config& config, bool purge) {
  if (config.runtime == actors::cluster::runtime_kind::hollow || geteuid() != 0) return {};
  auto left = actors::ingress::purge(config.run_dir);
  for (auto& more : actors::cluster::purge_runtime(config, purge)) left.push_back(std::move(more));
  // Secrets and tokens lie on mounts of their own below the pods' directories; their content does not outlive the
  // pods. What drivers have mounted for the node lies below the other.
  for (std::string_view name : {"pods", "plugins"}) {
    auto place = fmt::format("{}/{}", config.data_dir, name);
    try {
      if (purge) actors::kubelet::remove_tree(place);
      else actors::kubelet::unmount_below(place);
    } catch (const std::exception& e) {
      left.emplace_back(fmt::format("{}: {}", place, e.what()));
    }
  }
  for (auto& more : actors::proxy::purge(config.instance, config.dns_address)) left.push_back(std::move(more));
  for (auto& more : actors::network_policy::purge(config.instance)) left.push_back(std::move(more));
  for (auto& more : actors::network::purge(config.instance)) left.push_back(std::move(more));
  return left;
}

int run_down(const std::string& data_dir, bool purge, const std::string& format) {
  auto folder = folder_of(data_dir);
  auto pid = running_in(folder);
  if (pid && !is_document(format)) fmt::print("Stopping the node in {} (process {}) …\n", folder, *pid);
  auto config = load_instance(folder);
  // First, as systemd starts again what ends otherwise than it was told to.
  if (config) stop_unit(config->instance);
  if (auto still = running_in(folder); still && !stop_process(*still))
    return complain(fmt::format("process {} does not end", *still));
  if (!config && !purge) return complain("there is no cluster in " + folder);
  std::vector<std::string> left;
  std::error_code error;
  if (config) {
    left = clear_machine(*config, purge);
    for (auto& what : left) fmt::print(stderr, "troupe: could not remove {}\n", what);
    std::filesystem::remove("/run/troupe/" + config->instance + ".json", error);
  }
  // Whoever removes a folder removes what is mounted there, too.
  if (purge && std::ranges::any_of(left, [&](auto& what) {
        return what.starts_with(folder + "/pods") || what.starts_with(folder + "/plugins");
      }))
    return complain("volumes of pods are still mounted; the data directory stays");
  if (purge)
    if (auto removed = remove_data(folder); !removed) return complain(removed.error());
  if (!is_document(format)) {
    fmt::print("Stopped{}.\n", purge ? " and removed" : "");
  } else {
    json::array leftovers(left.begin(), left.end());
    json::object document{{"dataDir", folder}, {"wasRunning", pid.has_value()}, {"removed", purge},
                          {"leftovers", std::move(leftovers)}};
    fmt::print("{}", document_text(document, format));
  }
  return left.empty() ? 0 : 1;
}

int run_status(const std::string& data_dir, const std::string& format) {
  auto folder = folder_of(data_dir);
  auto pid = running_in(folder);
  auto removed = noted_removal(folder);
  if (is_document(format)) {
    json::object document{{"dataDir", folder}, {"running", pid.has_value()}};
    if (pid) document["pid"] = *pid;
    if (auto config = load_instance(folder)) document["node"] = describe(*config);
    if (removed) {
      document["removed"] = true;
      document["removalNoted"] = *removed;
    }
    fmt::print("{}", document_text(document, format));
  } else if (pid) {
    fmt::print("running in {} (process {})\n", folder, *pid);
  } else {
    fmt::print("not running in {}\n", folder);
  }
  if (removed && !is_document(format)) fmt::print("{}\n", removed_text(folder));
  return pid ? 0 : 1;
}

} // namespace troupe::tools
