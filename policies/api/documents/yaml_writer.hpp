#pragma once
#include "policies/api/json.hpp"
#include <string>

namespace troupe::policies::documents {

/// `json` writes all keys and scalars as JSON does, so every string is in double quotes.
enum class yaml_scalars : bool { plain, json };

/// The value as YAML in block style, with a line end. Strings stay strings for readers of YAML 1.1 and 1.2: what they
/// would take for a number, a truth, a date or nothing is quoted (`"yes"`, `"010"`, `"2024-01-01"`).
[[nodiscard]] std::string write_yaml(const api::json::value& value, yaml_scalars scalars = yaml_scalars::plain);

/// One string as it stands in such a text, for files that are written line by line.
[[nodiscard]] std::string yaml_string(std::string_view text);

} // namespace troupe::policies::documents
