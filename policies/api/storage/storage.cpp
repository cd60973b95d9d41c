#include "policies/api/storage/storage.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/storage_v1.hpp"

namespace troupe::policies::volumes {

namespace {

// An object caches its spec, so these save a lookup in the scheduler's loops over nodes.
corev1::persistent_volume_spec volume_spec(const api::object& volume) noexcept { return volume.spec(); }
corev1::persistent_volume_claim_spec claim_spec(const api::object& claim) noexcept { return claim.spec(); }

} // namespace

std::string_view annotation(const api::object& o, std::string_view name) noexcept {
  return api::string_map(o.annotations())[name];
}

std::string_view class_of(const api::object& o) noexcept {
  auto old = annotation(o, beta_class);
  return old.empty() ? claim_spec(o).storage_class_name().value_or("") : old;
}

bool leaves_class_open(const api::object& claim) noexcept {
  return !claim_spec(claim).storage_class_name() && !claim.annotations().contains(beta_class);
}

api::object_ptr default_class(const api::object_table& classes) {
  api::object_ptr best;
  for (auto& each : classes) {
    if (annotation(*each, "storageclass.kubernetes.io/is-default-class") != "true") continue;
    // Of classes with the same age, the first by name wins.
    auto created = [](storagev1::storage_class c) { return c.metadata().creation_timestamp(); };
    if (!best || created(*each) > created(*best)) best = each;
  }
  return best;
}

bool waits_for_consumer(const api::object& claim, const api::object_table& classes) {
  auto found = classes.find({"", std::string(class_of(claim))});
  return found && storagev1::storage_class(*found).volume_binding_mode() == "WaitForFirstConsumer";
}

api::quantity capacity_of(const api::object& volume) noexcept { return volume_spec(volume).capacity()["storage"]; }

api::quantity request_of(const api::object& claim) noexcept {
  return claim_spec(claim).resources().requests()["storage"];
}

bool is_block(const api::object& o) noexcept { return claim_spec(o).volume_mode() == "Block"; }

bool is_bound(const api::object& claim) noexcept {
  return claim.annotations().contains(bind_completed) && !claim_spec(claim).volume_name().empty();
}

bool belongs_to(const api::object& volume, const api::object& claim) noexcept {
  const auto reference = volume_spec(volume).claim_ref();
  return reference && reference.name() == claim.name() && reference.ns() == claim.ns() &&
         (reference.uid().empty() || reference.uid() == claim.uid());
}

api::json::object reference_to(const api::object& claim) {
  return {{"apiVersion", "v1"},      {"kind", "PersistentVolumeClaim"},
          {"namespace", claim.ns()}, {"name", claim.name()},
          {"uid", claim.uid()},      {"resourceVersion", metav1::object_meta(claim.metadata()).resource_version()}};
}

bool is_local(const api::object& volume) noexcept { return volume_spec(volume).csi().driver() == local_provisioner; }

std::string_view handle_of(const api::object& volume) noexcept { return volume_spec(volume).csi().volume_handle(); }

std::string_view node_of(const api::object& volume) noexcept {
  return volume_spec(volume).csi().volume_attributes()[node_attribute];
}

} // namespace troupe::policies::volumes
