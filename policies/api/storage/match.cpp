#include "policies/api/storage/match.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>
#include <optional>
#include <utility>

namespace troupe::policies::volumes {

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
