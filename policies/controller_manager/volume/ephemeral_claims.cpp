#include "policies/controller_manager/volume/ephemeral_claims.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

bool has_ephemeral_volumes(const api::object& pod) noexcept {
  return std::ranges::any_of(corev1::pod(pod).spec().volumes(), [](auto volume) { return bool(volume.ephemeral()); });
}

plan plan_ephemeral_claims(const api::object_table& pods, const api::object_table& claims, const api::object_key& key) {
  plan out;
  auto pod = pods.find(key);
  if (!pod || !api::is_active(*pod)) return out;
  for (const auto volume : corev1::pod(*pod).spec().volumes()) {
    const auto wanted = volume.ephemeral().volume_claim_template();
    if (!wanted) continue;
    auto volume_name = volume.name();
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
    json::object body;
    const corev1::persistent_volume_claim_editor claim(body);
    claim.set_api_version("v1").set_kind("PersistentVolumeClaim").metadata().set_name(name).set_namespace(key.ns);
    copy_labels_and_annotations(wanted.metadata(), body);
    claim.set_spec(wanted.spec());
    add_owner(body, controller_reference(*pod, "v1", "Pod"));
    auto s = create(volumes::claims_type, std::move(body));
    s.on_failure = failed("{error}");
    out.then(std::move(s));
  }
  return out;
}

} // namespace troupe::policies::controllers
