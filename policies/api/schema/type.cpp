#include "policies/api/schema/type.hpp"
#include "policies/text/byte_scan.hpp"
#include <algorithm>

namespace troupe::policies::schema {

const field_info* type_info::find(std::string_view field_name) const noexcept {
  if (index.empty()) {
    auto found = std::ranges::lower_bound(fields, field_name, {}, &field_info::name);
    return found != fields.end() && found->name == field_name ? &*found : nullptr;
  }
  const std::size_t mask = index.size() - 1;
  for (std::size_t at = field_hash(field_name) & mask;; at = (at + 1) & mask) {
    if (index[at] == 0) return nullptr;
    const auto& candidate = fields[index[at] - 1u];
    if (text::equal_bytes(candidate.name, field_name)) return &candidate;
  }
}

const field_info* type_info::alternative(value_kind of) const noexcept {
  auto found = std::ranges::find(fields, of, [](auto& field) { return field.value.kind; });
  return found == fields.end() ? nullptr : &*found;
}

} // namespace troupe::policies::schema
