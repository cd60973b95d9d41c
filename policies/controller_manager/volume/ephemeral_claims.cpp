#include "policies/controller_manager/volume/ephemeral_claims.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

bool has_ephemeral_volumes(const api::object& pod) noexcept {
  auto* volumes = api::array_at(pod.spec(), {"volumes"});
  return volumes && std::ranges::any_of(*volumes, [](auto& v) { return api::find(v, {"ephemeral"}) != nullptr; });
}

plan plan_ephemeral_claims(const api::object_table& pods, const api::object_table& claims, const api::object_key& key) {
  plan out;
  auto pod = pods.find(key);
  auto* volumes = pod ? api::array_at(pod->spec(), {"volumes"}) : nullptr;
  if (!volumes || pod->deleting() || is_finished(*pod)) return out;
  for (auto& volume : *volumes) {
    auto* wanted = api::object_at(volume, {"ephemeral", "volumeClaimTemplate"});
    if (!wanted) continue;
    auto volume_name = api::string_at(volume, {"name"});
    auto name = fmt::format("{}-{}", pod->name(), volume_name);
    auto failed = [&](std::string why) {
      return event{pod, true, "FailedBinding", fmt::format("ephemeral volume {}: {}", volume_name, why)};
    };
    if (auto there = claims.find({key.ns, name})) {
      if (!controlled_by(*there, pod->uid()))
        out.events.push_back(failed(
            fmt::format("PVC {}/{} was not created for pod {}/{} (pod is not owner)", key.ns, name, key.ns, key.name)));
      continue;
    }
    json::object metadata{{"name", name}, {"namespace", key.ns}};
    for (auto member : {"labels", "annotations"})
      if (auto* value = api::find(*wanted, {"metadata", member})) metadata[member] = *value;
    auto* spec = api::object_at(*wanted, {"spec"});
    json::object body{{"apiVersion", "v1"},
                      {"kind", "PersistentVolumeClaim"},
                      {"metadata", std::move(metadata)},
                      {"spec", spec ? *spec : json::object()}};
    add_owner(body, controller_reference(*pod, "v1", "Pod"));
    auto s = create(volumes::claims_type, std::move(body));
    s.on_failure = failed("{error}");
    out.then(std::move(s));
  }
  return out;
}

} // namespace troupe::policies::controllers
