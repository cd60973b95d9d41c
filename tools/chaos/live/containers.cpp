#include "tools/chaos/live/containers.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::tools::chaos::live {

namespace json = api::json;

namespace {

constexpr std::string_view scheme = "troupe://";

/// The pod's containers that the cluster takes for running, by id.
std::vector<std::pair<std::string, std::string>> told_of(const json::object& p) {
  std::vector<std::pair<std::string, std::string>> out;
  auto* all = api::array_at(p, {"status", "containerStatuses"});
  if (!all) return out;
  for (auto& s : *all) {
    auto* o = s.if_object();
    if (!o || !api::object_at(*o, {"state", "running"})) continue;
    auto id = api::string_at(*o, {"containerID"});
    if (id.starts_with(scheme)) id.remove_prefix(scheme.size());
    out.emplace_back(id, api::string_at(*o, {"name"}));
  }
  return out;
}

} // namespace

std::vector<std::string> containers_off(const std::vector<json::object>& pods,
                                        const std::vector<actors::runtime::living_container>& running,
                                        const std::vector<std::pair<std::string, std::string>>& instances) {
  std::vector<std::string> out;
  std::set<std::string> wanted;
  auto instance_of = [&](std::string_view node) {
    auto at = std::find_if(instances.begin(), instances.end(), [&](auto& i) { return i.first == node; });
    return at == instances.end() ? std::string() : at->second;
  };
  for (auto& p : pods) {
    auto name = api::string_at(p, {"metadata", "name"}), node = api::string_at(p, {"spec", "nodeName"});
    if (node.empty() || api::string_at(p, {"status", "phase"}) != "Running") continue;
    auto told = told_of(p);
    auto* containers = api::array_at(p, {"spec", "containers"});
    if (containers && told.size() < containers->size())
      out.push_back(fmt::format("pod {} waits for {} of its containers", name, containers->size() - told.size()));
    for (auto& [id, called] : told) {
      wanted.insert(id);
      if (std::none_of(running.begin(), running.end(), [&, id = id](auto& r) {
            return r.id == id && r.instance == instance_of(node) && r.pod_uid == api::string_at(p, {"metadata", "uid"});
          }))
        out.push_back(fmt::format("container {} of pod {} is not running on {}", called, name, node));
    }
  }
  for (auto& [node, instance] : instances)
    for (auto& r : running)
      if (r.instance == instance && !wanted.contains(r.id))
        out.push_back(fmt::format("container {} runs on {}, but belongs to no pod", r.id, node));
  return out;
}

} // namespace troupe::tools::chaos::live
