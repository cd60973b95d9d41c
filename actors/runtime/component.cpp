#include "actors/runtime/component.hpp"
#include "actors/runtime/cri/cri.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/settings.hpp"
#include "net/process/programs.hpp"
#include "policies/text/error.hpp"
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

const runtime_options& options_of(const process_config& host) { return host.options.get<runtime_options>(); }

embedded_config embedded_of(const process_config& host) {
  auto config = host.options.get<embedded_config>();
  config.publishes_network = false; // Only the running embedded runtime may publish it.
  config.cni_path = net::process::program_sources::of_this_process().cni_plugins(config.cni_path);
  // Another network's own plugins come first. Many of them delegate to the standard ones.
  if (const auto plugins = net::process::bundled("cni"); !plugins.empty()) config.cni_bin_dir += ":" + plugins;
  config.data_dir = host.data_dir;
  config.run_dir = host.run_dir;
  config.instance = host.instance;
  config.pod_cidr = host.pod_cidrs();
  config.cluster_cidrs = {host.cluster_cidr, host.service_cidr};
  config.external_network = host.disables(policies::cluster::component::network);
  config.handlers = policies::oci::parse_custom_handlers(options_of(host).handlers).value_or(config.handlers);
  return config;
}

/// Apart from the state of the embedded runtime, so that each finds its own.
cri::cri_config cri_of(const process_config& host, std::string endpoint) {
  cri::cri_config out{std::move(endpoint), embedded_of(host)};
  out.node.run_dir = host.run_dir + "/cri";
  return out;
}

/// Says which runtime the pods are in.
std::string endpoint_file(const process_config& host) { return host.run_dir + "/cri-endpoint"; }

/// Returns an empty string if the pods are in the embedded runtime.
error_or<std::string> saved_endpoint(const process_config& host) {
  const auto file = endpoint_file(host);
  auto endpoint = files::read(file).value_or("");
  if (!endpoint.empty() || !files::exists(file)) return endpoint;
  return failure(fmt::format("{} is empty or unreadable, so the runtime of this node's pods is unknown; if "
                             "you have changed the runtime, stop the pods of the previous one; then "
                             "delete the file",
                             file));
}

void leave_others(const process_config& host, const std::string& before) {
  const bool embedded = options_of(host).kind == runtime_kind::embedded;
  std::vector<std::string> left;
  if (embedded ? !before.empty() : !before.empty() && before != options_of(host).endpoint)
    left = cri::purge(cri_of(host, before));
  if (!embedded && before.empty() && !files::names(host.run_dir + "/s").empty()) left = purge(embedded_of(host), false);
  for (auto& one : left)
    spdlog::warn("runtime: left_behind what=\"{}\"", one);
  if (embedded)
    ::unlink(endpoint_file(host).c_str());
  else if (!files::make_directories(host.run_dir) || !files::write(endpoint_file(host), options_of(host).endpoint))
    spdlog::warn("runtime: endpoint_not_saved path={}", endpoint_file(host));
}

} // namespace

bool runs_containers(const process_config& host) {
  return host.worker && options_of(host).kind != runtime_kind::hollow;
}

runtime_name name_of_runtime(const process_config& host) {
  if (options_of(host).kind != runtime_kind::cri) return {.handlers = handlers_of_machine(embedded_of(host))};
  auto found = cri::identify(options_of(host).endpoint);
  return {found.name, found.name + "://" + found.version, std::move(found.handlers), found.groups_policy};
}

handles spawn_runtime(caf::actor_system& system, environment_ptr env, const process_config& host,
                      const std::function<void(embedded_config&)>& configure) {
  if (options_of(host).kind == runtime_kind::cri)
    if (const auto reachable = cri::check_endpoint(options_of(host).endpoint); !reachable) {
      spdlog::warn("runtime: not_there why=\"{}\"", reachable.error());
      return {};
    }
  const auto before = saved_endpoint(host);
  if (!before) {
    spdlog::error("runtime: not_started why=\"{}\"", before.error());
    return {};
  }
  leave_others(host, *before);
  if (options_of(host).kind == runtime_kind::cri) {
    auto config = cri_of(host, options_of(host).endpoint);
    configure(config.node);
    return cri::spawn_cri(system, std::move(env), std::move(config));
  }
  auto config = embedded_of(host);
  config.publishes_network = host.options.get<embedded_config>().publishes_network;
  configure(config);
  return spawn_embedded(system, std::move(env), std::move(config));
}

handles spawn_simulated(caf::actor_system& system, const environment_ptr& env, const process_config& host,
                        const std::string& node, const std::string& pod_cidr, const pod_listener& listener) {
  auto config = host.options.get<hollow_config>();
  config.node = node;
  config.pod_cidr = pod_cidr;
  // A real process needs about this long. `kubectl delete` waits forever if a pod is replaced before its first check.
  config.stop_delay = caf::timespan{std::chrono::milliseconds(200)};
  config.start_delay = caf::timespan{std::chrono::milliseconds(options_of(host).hollow_delay_ms)};
  config.told = listener;
  return spawn_hollow(system, env, config);
}

error_or<> check_runtime(const process_config& host) {
  if (!runs_containers(host)) return {};
  if (const auto before = saved_endpoint(host); !before) return failure(before.error());
  if (options_of(host).kind == runtime_kind::cri) return cri::check_endpoint(options_of(host).endpoint);
  for (auto& condition : probe_machine(embedded_of(host)))
    if (condition.fatal) return failure(std::move(condition.message));
  return {};
}

std::string missing_network_hint(const process_config& host) {
  if (!runs_containers(host) || !host.disables(policies::cluster::component::network)) return {};
  const auto ready = options_of(host).kind == runtime_kind::cri ? cri::check_external_network(options_of(host).endpoint)
                                                                : check_external_network(embedded_of(host));
  if (ready) return {};
  return fmt::format("node {} is NotReady until it has a pod network: {}\nThe built-in network is disabled. Install a "
                     "CNI plugin, such as Flannel. Pods with hostNetwork can already run.",
                     host.node_name, ready.error());
}

void end_containers(const process_config& host) {
  if (options_of(host).kind != runtime_kind::cri)
    end_containers(embedded_of(host));
  else if (cri::check_endpoint(options_of(host).endpoint)) // The call would wait forever for a runtime that is down.
    cri::end_containers(cri_of(host, options_of(host).endpoint));
}

std::vector<std::string> purge_runtime(const process_config& host, bool images) {
  std::vector<std::string> left;
  if (options_of(host).kind == runtime_kind::cri) left = cri::purge(cri_of(host, options_of(host).endpoint));
  // Also after another runtime: images may lie there.
  auto rest = purge(embedded_of(host), images);
  left.insert(left.end(), rest.begin(), rest.end());
  return left;
}

} // namespace troupe::actors::runtime
