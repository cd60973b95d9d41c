#include "policies/apiserver/pipeline/version_skew.hpp"
#include "policies/api/node_features.hpp"
#include "policies/apiserver/interface/missing.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::pipeline {

namespace {

std::vector<newer_feature> newer_features_of(std::string_view kind, const api::json::object& body) {
  std::vector<newer_feature> out;
  const auto add_if = [&](bool is_used, std::string_view name, bool is_rejected = false) {
    if (is_used) out.push_back({name, is_rejected});
  };
  if (kind == "StatefulSet") {
    add_if(api::string_at(body, {"spec", "updateStrategy", "type"}) == "Recreate", "the Recreate strategy", true);
    const auto* unavailable = api::find(body, {"spec", "updateStrategy", "rollingUpdate", "maxUnavailable"});
    add_if(unavailable && *unavailable != 1, "maxUnavailable");
  }
  add_if(kind == "HorizontalPodAutoscaler" && api::int_at(body, {"spec", "minReplicas"}, 1) == 0, "scaling to zero",
         true);
  add_if(kind == "CSIDriver" && api::bool_at(body, {"spec", "preventPodSchedulingIfMissing"}),
         "preventPodSchedulingIfMissing");
  add_if(kind == "DeviceClass" && api::find(body, {"spec", "extendedResourceName"}), "extendedResourceName");
  add_if(kind == "Node" && api::find(body, {"spec", "podPreemptionPolicy"}), "podPreemptionPolicy");
  for (const std::string_view newer_kind : {"DeviceTaintRule", "StorageVersionMigration"})
    add_if(kind == newer_kind, newer_kind);
  std::string_view path;
  if (const auto* pod = kind == "Pod" ? &body : coverage::template_of(kind, body, path))
    for (const auto name : api::features_after_first_release(corev1::pod(*pod).spec()))
      out.push_back({name});
  return out;
}

} // namespace

std::vector<newer_feature> added_features(std::string_view kind, const api::json::object& body,
                                          const api::json::object* old) {
  auto out = newer_features_of(kind, body);
  if (out.empty() || !old) return out;
  for (const auto& used : newer_features_of(kind, *old))
    std::erase(out, used);
  return out;
}

error_or<> check_control_plane_upgraded(const std::vector<cluster::node_record>& hosts) {
  using cluster::component;
  std::vector<std::string_view> names;
  for (const auto& host : hosts)
    if (host.version == api::first_release &&
        (host.has(component::apiserver) || host.has(component::controller_manager) || host.has(component::scheduler)))
      names.push_back(host.name);
  if (names.empty()) return {};
  return failure(
      fmt::format("Troupe {} still runs on {}; finish the upgrade first", api::first_release, fmt::join(names, ", ")));
}

} // namespace troupe::policies::pipeline
