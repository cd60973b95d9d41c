#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/kubelet/settings.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/dual_stack.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "policies/text/error.hpp"
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

settings::table table_for(cluster_config& config) {
  settings::table table(config);
  declare_settings(table);
  return table;
}

} // namespace

api::json::object encode_options(cluster_config config) { return table_for(config).saved_values(); }

void decode_options(const api::json::object& document, cluster_config& config) { table_for(config).restore(document); }

error_or<> update_options(cluster_config& saved, const cluster_config& given) {
  using policies::node::parse_node_taints;
  const auto requested = requested_settings(given);
  error_or<policies::joining::cluster_settings> expected = settings_of(saved);
  // The change itself waits until the node has contacted the cluster.
  if (policies::joining::adds_family(*expected, requested))
    expected = policies::joining::with_second_family(*expected, requested);
  if (!expected) return tl::make_unexpected(expected.error());
  if (auto valid = policies::joining::validate_network_flags(requested, *expected); !valid)
    return failure(valid.error());
  const auto registered = saved.options.get<kubelet::kubelet_options>().taints.value_or("");
  const auto& taints = given.options.get<kubelet::kubelet_options>().taints;
  if (taints && parse_node_taints(*taints) != parse_node_taints(registered))
    return failure(fmt::format("--node-taint applies only at a node's first start, when it was \"{}\"; "
                               "remove the flag and use 'kubectl taint node {}' instead",
                               registered, saved.node_name));
  const auto kept = encode_options(saved);
  saved.options = given.options;
  decode_options(kept, saved);
  return {};
}

} // namespace troupe::actors::cluster
