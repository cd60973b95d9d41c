#include "policies/apiserver/admission/plugins.hpp"

namespace troupe::policies::admission {

namespace {

/// The node of a new pod, or the one that a binding names; empty for anything else.
std::string_view node_in(const request& req) {
  if (!req.resource.group.empty() || req.resource.resource != "pods" || req.what != operation::create) return {};
  if (req.subresource.empty()) return api::string_at(*req.object, {"spec", "nodeName"});
  if (req.subresource != "binding" || api::string_at(*req.object, {"target", "kind"}, "Node") != "Node") return {};
  return api::string_at(*req.object, {"target", "name"});
}

} // namespace

void find_node(const request& req, references& out) {
  if (auto name = node_in(req); !name.empty()) out.push_back({types::nodes, {"", std::string(name)}, false});
}

/// The zone and the region of a pod's node become labels of the pod: on a binding, which passes them on, or on a pod
/// that names its node itself.
void label_topology(request& req, const lookup& view) {
  auto name = node_in(req);
  auto node = name.empty() ? nullptr : view.find(types::nodes, {"", std::string(name)});
  if (!node) return;
  for (auto key : {"topology.kubernetes.io/zone", "topology.kubernetes.io/region"})
    if (auto* value = node->labels().if_contains(key)) api::set_at(*req.object, {"metadata", "labels", key}, *value);
}

} // namespace troupe::policies::admission
