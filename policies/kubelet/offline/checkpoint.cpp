#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/scheduler/interface/pod_info.hpp"

namespace troupe::policies::offline {

namespace json = api::json;

namespace {

std::int64_t restart_count(corev1::pod_status status) {
  std::int64_t sum = 0;
  for (const auto list : {status.init_container_statuses(), status.container_statuses()})
    for (const auto container : list)
      sum += container.restart_count();
  return sum;
}

bool tolerates_unreachable_forever(corev1::pod pod) {
  const scheduling::taint unreachable{"node.kubernetes.io/unreachable", "", "NoExecute"};
  bool tolerated = false;
  for (const auto each : pod.spec().tolerations()) {
    const scheduling::toleration toleration{std::string(each.key()), std::string(each.value()),
                                            std::string(each.effect()), each.operator_() == "Exists"};
    if (!toleration.tolerates(unreachable)) continue;
    if (each.toleration_seconds().has_value()) return false;
    tolerated = true;
  }
  return tolerated;
}

} // namespace

api::object_ptr to_object(std::string_view pod_uid, const checkpoint& saved) {
  json::array tokens;
  for (const auto& [need, token] : saved.tokens)
    tokens.push_back(
        json::object{{"audience", need.audience}, {"expirationSeconds", need.expiration_seconds}, {"token", token}});
  json::object body{{"apiVersion", "troupe.dev/v1"},
                    {"kind", "PodCheckpoint"},
                    {"metadata", json::object{{"name", pod_uid}}},
                    {"tokens", std::move(tokens)},
                    {"runtimeHandler", saved.runtime_handler},
                    {"status", saved.status}};
  for (const auto& [id, each] : saved.certificates)
    api::ensure_object(body, {"certificates"})[id] = json::object{{"key", each.key},
                                                                  {"chain", each.chain},
                                                                  {"refreshAt", api::format_time(each.refresh_at)},
                                                                  {"notAfter", api::format_time(each.not_after)}};
  if (!saved.trust_bundles.is_null()) body["trustBundles"] = saved.trust_bundles;
  return api::object::make(std::move(body));
}

api::object_key checkpoint_key(corev1::pod pod) {
  return {"", std::string(pod.annotations().find("kubernetes.io/config.mirror").value_or(pod.uid()))};
}

checkpoint checkpoint_of(corev1::pod pod, const api::object_table& checkpoints) {
  const auto object = checkpoints.find(checkpoint_key(pod));
  if (!object) return {};
  checkpoint out{{}, std::string(api::string_at(object->body(), {"runtimeHandler"})), object->status()};
  for (const auto& each : api::list_at(object->body(), {"tokens"})) {
    const node::token_need need{std::string(api::string_at(each, {"audience"})),
                                api::int_at(each, {"expirationSeconds"})};
    out.tokens.emplace(need, api::string_at(each, {"token"}));
  }
  for (const auto& each : api::object_or_empty(object->body(), {"certificates"})) {
    const auto field = [&](const char* name) { return std::string(api::string_at(each.value(), {name})); };
    const auto time_at = [&](const char* name) { return api::parse_time(field(name)).value_or(api::time_point()); };
    out.certificates[std::string(each.key())] = {field("key"), field("chain"), time_at("refreshAt"),
                                                 time_at("notAfter")};
  }
  if (const auto* bundles = object->body().if_contains("trustBundles")) out.trust_bundles = *bundles;
  return out;
}

json::object local_status(json::object status, bool sandbox_running) {
  const bool ready = sandbox_running && api::is_condition_true(corev1::pod_status(status).conditions(), "Ready");
  const corev1::pod_status_editor edit(status);
  edit.clear_conditions().add_to_conditions().set_type("Ready").set_status(ready ? "True" : "False");
  if (!sandbox_running) edit.clear_pod_ip().clear_pod_ips();
  return status;
}

api::object_ptr with_local_status(const api::object_ptr& pod, const checkpoint& saved) {
  // A static pod has no API object whose history it could continue.
  if (saved.status.empty() || api::is_terminal(*pod) || node::is_static(*pod)) return pod;
  if (restart_count(corev1::pod_status(saved.status)) < restart_count(corev1::pod(*pod).status())) return pod;
  auto body = pod->body();
  corev1::pod_editor(body).status().document() = saved.status;
  return api::object::make(std::move(body));
}

bool may_start_offline(corev1::pod pod, bool autonomy) {
  if (pod.metadata().deletion_timestamp() || api::is_terminal(pod)) return false;
  return autonomy || tolerates_unreachable_forever(pod);
}

} // namespace troupe::policies::offline
