#include "actors/framework/settings/lists.hpp"
#include "actors/framework/settings/table.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>

namespace troupe::actors::settings {

std::optional<char> list_separator(const setting& row) {
  constexpr std::array<std::string_view, 4> list_names{"LIST", "NAMES", "ROLES", "CIDR"};
  if (row.value_name == "DIRS") return ':';
  const auto* parsed = std::get_if<parsed_field>(&row.target);
  const bool repeats = (parsed != nullptr && parsed->repeats) || std::holds_alternative<joined_list*>(row.target) ||
                       std::holds_alternative<std::vector<std::string>*>(row.target);
  // Unlike the other rows of the type IP, node-ip takes one address of each family.
  if (repeats || std::ranges::count(list_names, row.value_name) > 0 || row.name == "node-ip") return ',';
  return std::nullopt;
}

std::string flatten_list(const setting& row, const std::string& value) {
  const auto separator = list_separator(row);
  if (!separator) return value;
  const auto parsed = policies::documents::document::read(value, {.as_written = true});
  if (!parsed || !parsed->value().is_array()) return value;
  std::vector<std::string> items;
  for (const auto& item : parsed->value().get_array()) {
    if (!item.is_string()) return value;
    items.emplace_back(item.get_string());
  }
  return text::join(items, std::string(1, *separator));
}

} // namespace troupe::actors::settings
