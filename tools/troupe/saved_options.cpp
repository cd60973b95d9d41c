#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/dual_stack.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/pki.hpp"
#include <fmt/format.h>

namespace troupe::tools {

namespace {

using actors::cluster::node_options;

constexpr std::pair<std::string_view, std::optional<std::string> node_options::*> saved_lists[] = {
    {"tlsSANs", &node_options::tls_sans},
    {"labels", &node_options::labels},
    {"taints", &node_options::taints},
    {"systemReserved", &node_options::system_reserved},
    {"kubeReserved", &node_options::kube_reserved},
    {"externalIP", &node_options::external_ip}};

} // namespace

api::json::object encode_options(const node_options& options) {
  api::json::object out;
  for (const auto& [key, member] : saved_lists)
    if (const auto& list = options.*member; list && !list->empty()) out[key] = *list;
  // An empty value is saved too, because the address must be removed from the Node even if this start fails.
  if (options.external_ip) out["externalIP"] = *options.external_ip;
  if (options.max_pods) out["maxPods"] = *options.max_pods;
  return out;
}

node_options decode_options(const api::json::object& document) {
  node_options out;
  for (const auto& [key, member] : saved_lists)
    if (document.contains(key)) out.*member = std::string(api::string_at(document, {key}));
  if (document.contains("maxPods")) out.max_pods = api::int_at(document, {"maxPods"});
  return out;
}

tl::expected<void, std::string> update_options(actors::cluster::cluster_config& saved,
                                               const actors::cluster::cluster_config& given) {
  using policies::node::parse_node_taints;
  const auto requested = requested_settings(given);
  tl::expected<policies::joining::cluster_settings, std::string> expected = settings_of(saved);
  // The change itself waits until the node has contacted the cluster.
  if (policies::joining::adds_family(*expected, requested))
    expected = policies::joining::with_second_family(*expected, requested);
  if (!expected) return tl::make_unexpected(expected.error());
  if (auto conflict = policies::joining::network_conflict(requested, *expected); !conflict.empty())
    return tl::make_unexpected(std::move(conflict));
  const auto registered = saved.options.taints.value_or("");
  if (given.options.taints && parse_node_taints(*given.options.taints) != parse_node_taints(registered))
    return tl::make_unexpected(fmt::format("--node-taint applies only at a node's first start, when it was \"{}\"; "
                                           "remove the flag and use 'kubectl taint node {}' instead",
                                           registered, saved.node_name));
  for (const auto& [key, member] : saved_lists)
    if (given.options.*member) saved.options.*member = given.options.*member;
  if (given.options.max_pods) saved.options.max_pods = given.options.max_pods;
  return {};
}

} // namespace troupe::tools
