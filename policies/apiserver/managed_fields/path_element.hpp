#pragma once
#include "policies/api/json.hpp"
#include "policies/text/appender.hpp"
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// One step on the way to a field, as FieldsV1 writes it: `f:spec` (a member), `k:{"name":"web"}` (the item of a list
/// with these keys), `v:"x"` (the item of a set), `i:0` (the item at that place).
namespace troupe::policies::managed_fields {

namespace json = api::json;

/// Below zero if `a` comes first: members before keys, keys before values, numbers by their size.
[[nodiscard]] int compare_elements(std::string_view a, std::string_view b) noexcept;

[[nodiscard]] std::string member_element(std::string_view name);
[[nodiscard]] std::string value_element(const json::value& item);
/// The names need no order.
[[nodiscard]] std::string key_element(std::vector<std::pair<std::string_view, const json::value*>> keys);
[[nodiscard]] std::string key_element(std::string_view name, const json::value& value);

/// The element as the functions above write it. Empty for a text that is no element.
[[nodiscard]] std::string normal_element(std::string_view text);

/// As messages show it: `.spec`, `[name="web"]`, `[="x"]`, `[0]`.
[[nodiscard]] std::string shown_element(std::string_view element);

/// Text as JSON has it, with quotes.
void append_quoted(text::appender& out, std::string_view string);

} // namespace troupe::policies::managed_fields
