#include "policies/diagnostics/chaos/autoscaled.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::chaos {

namespace {

/// An attempt that has timed out can still arrive after its retry, and after the autoscaler has reacted to that. The
/// patch takes the replicas over from the autoscaler, which writes through the scale subresource.
bool repeats_manual_patch(const api::json::object& after) {
  const auto marker = api::string_at(after, {"metadata", "annotations", autoscaled::by_hand});
  const auto uses_scale = [](const auto& manager) { return api::string_at(manager, {"subresource"}) == "scale"; };
  return marker.starts_with(fmt::format("{} (", api::int_at(after, {"spec", "replicas"}))) &&
         std::ranges::none_of(api::list_at(after, {"metadata", "managedFields"}), uses_scale);
}

} // namespace

std::optional<autoscaled::load> autoscaled::load_of(std::string_view name) {
  if (name.starts_with("above-")) return load::above;
  if (name.starts_with("within-")) return load::within;
  if (name.starts_with("below-")) return load::below;
  return std::nullopt;
}

std::string autoscaled::changed(const api::json::object& before, const api::json::object& after) {
  auto name = api::string_at(after, {"metadata", "name"});
  auto l = load_of(name);
  auto was = api::int_at(before, {"spec", "replicas"}, 1), is = api::int_at(after, {"spec", "replicas"}, 1);
  auto hand = [](auto& o) { return api::string_at(o, {"metadata", "annotations", by_hand}); };
  if (!l || was == is || hand(before) != hand(after) || repeats_manual_patch(after)) return {};
  const bool right = was > most          ? is == most
                     : was < least       ? is == least
                     : *l == load::above ? is > was && is <= most
                     : *l == load::below ? is < was && is >= least
                                         : false;
  if (right) return {};
  return fmt::format("the autoscaler of {} scaled it from {} to {}, though its load is {} the target", name, was, is,
                     *l == load::above   ? "above"
                     : *l == load::below ? "below"
                                         : "at");
}

std::int64_t autoscaled::size_at_rest(load l, std::int64_t set_by_hand) noexcept {
  return l == load::above ? most : l == load::below ? least : std::clamp(set_by_hand, least, most);
}

} // namespace troupe::policies::chaos
