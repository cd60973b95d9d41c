#include "policies/api/storage/storage.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/storage_v1.hpp"
#include <algorithm>
#include <optional>
#include <utility>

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

namespace {

/// The maximum volume size takes precedence, because free space may be fragmented.
bool has_room(storagev1::csi_storage_capacity capacity, api::quantity wanted) {
  auto room = capacity.maximum_volume_size();
  if (!room) room = capacity.capacity();
  return room && *room >= wanted;
}

} // namespace

std::optional<std::vector<storage_pool>> places_with_room(const api::object& claim, const api::object* driver,
                                                          const api::object_table& capacities) {
  auto wanted = request_of(claim);
  if (!driver || !storagev1::csi_driver(*driver).spec().storage_capacity().value_or(false) || wanted.zero()) return {};
  std::vector<storage_pool> out;
  for (auto& each : capacities) {
    const storagev1::csi_storage_capacity capacity = *each;
    if (capacity.storage_class_name() != class_of(claim) || !has_room(capacity, wanted)) continue;
    const auto free = capacity.capacity().value_or(capacity.maximum_volume_size().value_or(wanted));
    if (auto nodes = api::label_selector::from(capacity.node_topology()))
      out.push_back({std::move(*nodes), free.value()});
  }
  return out;
}

namespace {

api::string_list modes_of(const api::object& volume) noexcept {
  return corev1::persistent_volume_spec(volume.spec()).access_modes();
}

/// Whether the volume has all access modes of the claim.
bool offers_modes(const api::object& claim, const api::object& volume) noexcept {
  return std::ranges::all_of(corev1::persistent_volume_claim_spec(claim.spec()).access_modes(),
                             [offered = modes_of(volume)](auto mode) { return offered.contains(mode); });
}

/// Claims and volumes have the same field.
std::string_view attributes_class(const api::object& o) noexcept {
  return corev1::persistent_volume_spec(o.spec()).volume_attributes_class_name().value_or("");
}

/// Large enough and of the right kind, whoever has it.
bool may_serve(const api::object& claim, const api::object& volume) noexcept {
  return capacity_of(volume) >= request_of(claim) && same_mode(claim, volume) && !volume.deleting() &&
         attributes_class(claim) == attributes_class(volume);
}

/// Finds free volumes for one claim.
struct search {
  const api::object& claim;
  std::optional<api::label_selector> labels;

  explicit search(const api::object& c) : claim(c) {
    if (const auto wanted = corev1::persistent_volume_claim_spec(c.spec()).selector())
      labels = api::label_selector::from(wanted).value_or(api::label_selector::nothing());
  }
  [[nodiscard]] bool accepts(const api::object& volume) const {
    return !corev1::persistent_volume_spec(volume.spec()).claim_ref() &&
           corev1::persistent_volume_status(volume.status()).phase() == "Available" &&
           class_of(volume) == class_of(claim) && offers_modes(claim, volume) && may_serve(claim, volume) &&
           (!labels || labels->matches(volume.labels()));
  }
};

} // namespace

bool same_mode(const api::object& claim, const api::object& volume) noexcept {
  return is_block(claim) == is_block(volume);
}

std::string_view mismatch(const api::object& claim, const api::object& volume) {
  if (capacity_of(volume) < request_of(claim)) return "requested PV is too small";
  if (class_of(claim) != class_of(volume)) return "storageClassName does not match";
  if (attributes_class(claim) != attributes_class(volume)) return "volumeAttributesClassName does not match";
  if (!same_mode(claim, volume)) return "incompatible volumeMode";
  if (!offers_modes(claim, volume)) return "incompatible accessMode";
  return {};
}

api::object_ptr best_match(const api::object& claim, const api::object_table& all, bool delayed) {
  const search wanted(claim);
  api::object_ptr best;
  auto worse = [](const api::object& a, const api::object& b) {
    const auto modes_a = modes_of(a).size(), modes_b = modes_of(b).size();
    return modes_a != modes_b ? modes_a > modes_b : capacity_of(a) > capacity_of(b);
  };
  for (auto& volume : all) {
    if (belongs_to(*volume, claim)) {
      if (may_serve(claim, *volume) && offers_modes(claim, *volume)) return volume;
      continue;
    }
    if (!delayed && wanted.accepts(*volume) && (!best || worse(*best, *volume))) best = volume;
  }
  return best;
}

std::vector<api::object_ptr> candidates(const api::object& claim, const api::object_table& all) {
  const search wanted(claim);
  std::vector<api::object_ptr> out;
  for (auto& volume : all)
    if (belongs_to(*volume, claim) ? may_serve(claim, *volume) : wanted.accepts(*volume)) out.push_back(volume);
  std::ranges::stable_sort(out, {},
                           [&](auto& volume) { return std::pair(!belongs_to(*volume, claim), capacity_of(*volume)); });
  return out;
}

} // namespace troupe::policies::volumes
