#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void check_ranges(report& out, const json::object& body) {
  constexpr field_path at("spec.cidrs");
  auto* ranges = api::array_at(body, {"spec", "cidrs"});
  if (!ranges || ranges->empty()) return out.required(at, "at least one CIDR required");
  if (ranges->size() > 2) return out.invalid(at, api::find(body, {"spec"}), "may only hold up to 2 values");
  for (const auto& [range_at, range] : strings_in(at, ranges)) {
    auto wrong = is_cidr(range);
    if (auto parsed = parse_cidr(range); wrong.empty() && parsed) {
      auto right = fmt::format("{}/{}", canonical_ip(range.substr(0, range.find('/'))), parsed->prefix);
      if (right != range) wrong.push_back(fmt::format("must be in canonical form ({})", shown(right)));
    }
    out.invalid(range_at, range, wrong);
  }
  auto family = [&](std::size_t i) {
    auto* text = (*ranges)[i].if_string();
    return text ? parse_cidr(*text) : std::nullopt;
  };
  if (ranges->size() == 2)
    if (auto first = family(0), second = family(1); first && second && first->base.v6 == second->base.v6)
      out.invalid(at, api::find(body, {"spec", "cidrs"}),
                  "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64");
}

void check_ranges_update(report& out, const json::object& body, const json::object& old) {
  constexpr field_path at("spec.cidrs");
  auto *now = api::array_at(body, {"spec", "cidrs"}), *before = api::array_at(old, {"spec", "cidrs"});
  if (!now || !before) return;
  // A second family may come later.
  bool grows = before->size() == 1 && now->size() == 2;
  if (now->size() != before->size() && !grows) return out.invalid(at, api::find(body, {"spec", "cidrs"}), immutable);
  for (std::size_t i = 0; i < before->size(); ++i)
    if ((*now)[i] != (*before)[i]) out.invalid(at[i], &(*now)[i], immutable);
}

json::value range_list(const row& r) {
  return json::value(text::join(api::string_list(find(r.body, {"spec", "cidrs"})), ","));
}

constexpr column range_columns[] = {
    name_column,
    {"CIDRs", "string", "", 0, "CIDRs that Service IPs are allocated from.", range_list},
    age_column,
};

} // namespace

/// A range from which services get their addresses.
kind service_cidr_kind() {
  return {.valid = {.always = check_ranges, .update = check_ranges_update},
          .prepare = {.update = keep_metadata_in_subresource},
          .columns = table_columns<range_columns>};
}

} // namespace troupe::policies::kinds
