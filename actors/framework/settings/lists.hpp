#pragma once
#include "actors/framework/settings/fwd.hpp"
#include <optional>
#include <string>

/// Support for the settings whose value is a list.
namespace troupe::actors::settings {

/// Returns the character between the items in the row's flag, or nothing if the row takes a single value. A row is a
/// list if its flag can be repeated, or if the name of its value says so, as LIST does.
[[nodiscard]] std::optional<char> list_separator(const setting& row);

/// If the row is a list and `value` is the text of a YAML or JSON list, returns its items in the syntax of the flag.
/// Otherwise, returns `value`.
[[nodiscard]] std::string flatten_list(const setting& row, const std::string& value);

} // namespace troupe::actors::settings
