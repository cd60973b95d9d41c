#include "actors/cluster/assembly/runtime.hpp"
#include "actors/cluster/assembly/node_resources.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/proxy/network/machine.hpp"
#include "actors/proxy/wireguard/device_actor.hpp"
#include "actors/runtime/cri/cri.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/files.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace files = runtime::files;

namespace {

constexpr std::uint32_t pod_mtu_max = 9000; // Jumbo frames; the loopback device, whose MTU is larger, is no way out.

runtime::embedded_config embedded_of(const cluster_config& c) {
  runtime::embedded_config r;
  r.data_dir = c.data_dir;
  r.run_dir = c.run_dir;
  r.instance = c.instance;
  r.pod_cidr = c.pod_cidrs();
  r.image_pulls = c.image_pulls_max;
  r.cluster_cidrs = {c.cluster_cidr, c.service_cidr};
  r.external_network = c.disables(component::network);
  if (!c.cni_bin_dir.empty()) r.cni_bin_dir = c.cni_bin_dir;
  if (!c.cni_conf_dir.empty()) r.cni_conf_dir = c.cni_conf_dir;
  r.handlers = policies::oci::parse_custom_handlers(c.runtime_handlers).value_or(r.handlers);
  return r;
}

/// Apart from the state of the embedded runtime, so that each finds its own.
cri::cri_config cri_of(const cluster_config& c, std::string endpoint) {
  cri::cri_config out{std::move(endpoint), embedded_of(c)};
  out.node.run_dir = c.run_dir + "/cri";
  return out;
}

/// Says which runtime the pods are in.
std::string endpoint_file(const cluster_config& c) { return c.run_dir + "/cri-endpoint"; }

/// Returns an empty string if the pods are in the embedded runtime.
tl::expected<std::string, std::string> saved_endpoint(const cluster_config& c) {
  const auto file = endpoint_file(c);
  auto endpoint = files::read(file).value_or("");
  if (!endpoint.empty() || !files::exists(file)) return endpoint;
  return tl::make_unexpected(fmt::format("{} is empty or unreadable, so the runtime of this node's pods is unknown; if "
                                         "you have changed the runtime, stop the pods of the previous one; then "
                                         "delete the file",
                                         file));
}

void leave_others(const cluster_config& c, const std::string& before) {
  const bool embedded = c.runtime == runtime_kind::embedded;
  std::vector<std::string> left;
  if (embedded ? !before.empty() : !before.empty() && before != c.runtime_endpoint)
    left = cri::purge(cri_of(c, before));
  if (!embedded && before.empty() && !files::names(c.run_dir + "/s").empty())
    left = runtime::purge(embedded_of(c), false);
  for (auto& one : left)
    spdlog::warn("runtime: left_behind what=\"{}\"", one);
  if (embedded)
    ::unlink(endpoint_file(c).c_str());
  else if (!files::make_directories(c.run_dir) || !files::write(endpoint_file(c), c.runtime_endpoint))
    spdlog::warn("runtime: endpoint_not_saved path={}", endpoint_file(c));
}

} // namespace

bool runs_containers(const cluster_config& c) { return c.worker && c.runtime != runtime_kind::hollow; }

runtime_name name_of_runtime(const cluster_config& c) {
  if (c.runtime != runtime_kind::cri) return {.handlers = runtime::handlers_of_machine(embedded_of(c))};
  auto found = cri::identify(c.runtime_endpoint);
  return {found.name, found.name + "://" + found.version, std::move(found.handlers), found.groups_policy};
}

runtime::handles spawn_runtime(caf::actor_system& system, environment_ptr env, const cluster_config& c) {
  if (c.runtime == runtime_kind::cri)
    if (auto why = cri::complaint(c.runtime_endpoint); !why.empty()) {
      spdlog::warn("runtime: not_there why=\"{}\"", why);
      return {};
    }
  const auto before = saved_endpoint(c);
  if (!before) {
    spdlog::error("runtime: not_started why=\"{}\"", before.error());
    return {};
  }
  leave_others(c, *before);
  auto mtu = std::min(network::pod_mtu(c.instance, c.node_ip), pod_mtu_max);
  if (c.uses_wireguard()) mtu -= policies::network::wireguard_overhead;
  if (c.runtime == runtime_kind::cri) {
    auto config = cri_of(c, c.runtime_endpoint);
    config.node.mtu = mtu;
    config.node.all_pods = limits_of_all_pods(c);
    return cri::spawn_cri(system, std::move(env), std::move(config));
  }
  auto config = embedded_of(c);
  config.mtu = mtu;
  // The runtime of another kubelet on this host would use a file in the default directory.
  config.publishes_network = !c.cni_conf_dir.empty() || kubelet::standard_directory(c.data_dir).claim().has_value();
  config.all_pods = limits_of_all_pods(c);
  return runtime::spawn_embedded(system, std::move(env), std::move(config));
}

std::string runtime_problem(const cluster_config& c) {
  if (!runs_containers(c)) return {};
  if (const auto before = saved_endpoint(c); !before) return before.error();
  if (auto missing = c.uses_wireguard() ? wireguard::missing_tools() : ""; !missing.empty()) return missing;
  if (c.runtime == runtime_kind::cri) return cri::complaint(c.runtime_endpoint);
  for (auto& condition : runtime::probe_machine(embedded_of(c)))
    if (condition.fatal) return std::move(condition.message);
  return {};
}

std::string missing_network_hint(const cluster_config& c) {
  if (!runs_containers(c) || !c.disables(component::network)) return {};
  const auto problem = c.runtime == runtime_kind::cri ? cri::external_network_problem(c.runtime_endpoint)
                                                      : runtime::external_network_problem(embedded_of(c));
  if (problem.empty()) return {};
  return fmt::format("node {} is NotReady until it has a pod network: {}\nThe built-in network is disabled. Install a "
                     "CNI plugin, such as Flannel. Pods with hostNetwork can already run.",
                     c.node_name, problem);
}

void end_containers(const cluster_config& c) {
  if (c.runtime != runtime_kind::cri)
    runtime::end_containers(embedded_of(c));
  else if (cri::complaint(c.runtime_endpoint).empty()) // The call would wait forever for a runtime that is down.
    cri::end_containers(cri_of(c, c.runtime_endpoint));
}

std::vector<std::string> purge_runtime(const cluster_config& c, bool images) {
  std::vector<std::string> left;
  if (c.runtime == runtime_kind::cri) left = cri::purge(cri_of(c, c.runtime_endpoint));
  // Also after another runtime: images may lie there.
  auto rest = runtime::purge(embedded_of(c), images);
  left.insert(left.end(), rest.begin(), rest.end());
  return left;
}

} // namespace troupe::actors::cluster
