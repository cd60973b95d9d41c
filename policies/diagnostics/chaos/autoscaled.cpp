#include "policies/diagnostics/chaos/autoscaled.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::chaos {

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
  if (!l || was == is || hand(before) != hand(after)) return {};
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
