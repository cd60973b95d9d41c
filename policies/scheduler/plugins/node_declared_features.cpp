#include "policies/api/node_features.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/scheduler/plugins/plugins.hpp"
#include <algorithm>

namespace troupe::policies::scheduling::node_declared_features {

namespace {

bool has_required_features(const pod_info& pod, const node_info& node) {
  const auto is_supported = [&](std::string_view name) { return api::node_supports(*node.object(), name); };
  return node.object() && std::ranges::all_of(pod.features, is_supported);
}

} // namespace

plugin make() {
  plugin p;
  p.name = "NodeDeclaredFeatures";
  p.pre_filter = [](cycle& c) { return c.pod.features.empty() ? status(code::skip) : status(); };
  p.filter = [](const cycle& c, const node_info& node) {
    if (has_required_features(c.pod, node)) return status();
    return status(code::unschedulable_and_unresolvable, causes::node_features.text);
  };
  p.hint = [](const pod_info& pod, const cluster_event& e) {
    return e.what != cluster_event::kind::pod_removed && e.after && has_required_features(pod, *e.after);
  };
  return p;
}

} // namespace troupe::policies::scheduling::node_declared_features
