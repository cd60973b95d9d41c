#include "policies/api/node_features.hpp"
#include "policies/apiserver/admission/amounts.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission {

bool resizes_pod(const request& req) {
  return is_about(req, types::pods, "resize") && req.what == operation::update && req.old;
}

void find_resized_node(const request& req, references& out) {
  auto name = resizes_pod(req) ? api::string_at(*req.object, {"spec", "nodeName"}) : std::string_view();
  if (!name.empty()) out.push_back({types::nodes, {"", std::string(name)}});
}

outcome check_pod_resize(const request& req, const lookup& view) {
  if (!resizes_pod(req)) return {};
  auto name = api::string_at(*req.object, {"spec", "nodeName"});
  bool same = api::int_at(*req.object, {"metadata", "generation"}) == api::int_at(*req.old, {"metadata", "generation"});
  if (name.empty() || same) return {};
  auto refuse_for = [&](const std::string& why, std::string_view reason) {
    auto refusal = refuse(req, why);
    refusal.value().details.causes.push_back({std::string(reason), {}, {}});
    return refusal;
  };
  auto node = view.find(types::nodes, {"", std::string(name)});
  if (!node) return refuse(req, fmt::format("node \"{}\" not found", name));
  auto system = api::string_at(node->labels(), {"kubernetes.io/os"}, "linux");
  if (system != "linux")
    return refuse_for(fmt::format("pod resize is only supported on linux nodes, node \"{}\" is \"{}\"", name, system),
                      "UnsupportedPlatform");
  auto unsupported = api::features_to_resize(corev1::pod(*req.old).spec(), corev1::pod(*req.object).spec());
  std::erase_if(unsupported, [&](std::string_view feature) { return api::node_supports(*node, feature); });
  if (!unsupported.empty())
    return refuse(req, fmt::format("pod update requires features {} which are not available on node \"{}\"",
                                   fmt::join(unsupported, ", "), name));
  auto wanted = pod_amounts(*req.object, "requests");
  auto offered = read_amounts(api::object_at(node->status(), {"allocatable"}));
  std::string missing;
  if (offered["cpu"] < wanted["cpu"])
    missing = fmt::format("cpu, requested: {}, allocatable: {}", wanted["cpu"].milli(), offered["cpu"].milli());
  if (offered["memory"] < wanted["memory"])
    missing += fmt::format("{}memory, requested: {}, allocatable: {}", missing.empty() ? "" : "; ",
                           wanted["memory"].value(), offered["memory"].value());
  if (missing.empty()) return {};
  return refuse_for("node didn't have enough allocatable resources: " + missing, "NodeCapacity");
}

} // namespace troupe::policies::admission
