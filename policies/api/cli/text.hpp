#pragma once
#include "policies/api/cli/view.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::kubectl {

using words = std::vector<std::string>;
using text::encode_base64, text::lower, text::replace_all, text::upper;

/// An empty text has no parts.
[[nodiscard]] words split(std::string_view text, char separator);
/// What is before and behind the first separator; all is before one that is not there.
[[nodiscard]] std::pair<std::string, std::string> cut(std::string_view text, std::string_view separator);
[[nodiscard]] std::string join(const words& parts, std::string_view separator);
[[nodiscard]] bool contains(const words& all, std::string_view one);
[[nodiscard]] bool has(std::string_view text, std::string_view part);
[[nodiscard]] std::string trim(std::string_view input);
[[nodiscard]] std::string or_else(std::string text, std::string_view otherwise);
/// As Go's %q.
[[nodiscard]] std::string quote(std::string_view text);
/// Without what would give orders to a terminal.
[[nodiscard]] std::string printable(std::string_view text);
/// "a=b,c=d" of a map, in the order of its keys.
[[nodiscard]] std::string pairs_text(view map, std::string_view separator = ",");
/// A LabelSelector, or the plain map of a Service, as a query has it.
[[nodiscard]] std::string selector_query(view selector);
[[nodiscard]] std::optional<std::int64_t> parse_integer(std::string_view input);
/// Go's form: "1h30m", "1.5s", "0".
[[nodiscard]] std::optional<std::chrono::milliseconds> parse_duration(std::string_view input);
/// Throws a `failure`.
[[nodiscard]] std::string from_base64(std::string_view input);

} // namespace troupe::policies::kubectl
