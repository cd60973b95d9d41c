#include "policies/api/storage/match.hpp"
#include "policies/api/selector.hpp"
#include <algorithm>
#include <optional>
#include <utility>

namespace troupe::policies::volumes {

namespace {

/// Whether the volume has all access modes of the claim.
bool offers_modes(const api::object& claim, const api::object& volume) noexcept {
  auto *wanted = api::array_at(claim.spec(), {"accessModes"}), *offered = api::array_at(volume.spec(), {"accessModes"});
  if (!wanted) return true;
  return offered &&
         std::ranges::all_of(*wanted, [&](auto& mode) { return std::ranges::find(*offered, mode) != offered->end(); });
}

std::size_t modes_of(const api::object& volume) noexcept {
  auto* modes = api::array_at(volume.spec(), {"accessModes"});
  return modes ? modes->size() : 0;
}

std::string_view attributes_class(const api::object& o) noexcept {
  return api::string_at(o.spec(), {"volumeAttributesClassName"});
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
    if (auto* wanted = api::object_at(c.spec(), {"selector"}))
      labels = api::label_selector::from_document(wanted).value_or(api::label_selector::nothing());
  }
  [[nodiscard]] bool accepts(const api::object& volume) const {
    return !api::find(volume.spec(), {"claimRef"}) && api::string_at(volume.status(), {"phase"}) == "Available" &&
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
    return modes_of(a) != modes_of(b) ? modes_of(a) > modes_of(b) : capacity_of(a) > capacity_of(b);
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
