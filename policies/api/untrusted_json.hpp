#pragma once
#include "policies/api/json.hpp"
#include "policies/text/encoding.hpp"
#include <cmath>
#include <optional>

/// Reads the reports of other hosts, which are printed and combined into larger documents.
namespace troupe::api {

/// Applies `escape_controls` to all keys and strings. Infinite numbers become null, because JSON cannot express them.
inline void sanitize_untrusted(json::value& value) {
  if (auto* characters = value.if_string()) {
    *characters = troupe::text::escape_controls(*characters);
  } else if (auto* items = value.if_array()) {
    for (auto& item : *items)
      sanitize_untrusted(item);
  } else if (auto* fields = value.if_object()) {
    json::object escaped(fields->storage());
    for (auto& each : *fields) {
      sanitize_untrusted(each.value());
      escaped[troupe::text::escape_controls(each.key())] = std::move(each.value());
    }
    *fields = std::move(escaped);
  } else if (value.is_double() && !std::isfinite(value.get_double())) {
    value = nullptr;
  }
}

/// Returns the sanitized object, or nothing if `input` is not a JSON object or is nested too deeply.
[[nodiscard]] inline std::optional<json::object> parse_untrusted(std::string_view input) {
  json::parse_options options;
  options.max_depth -= 2; // A list of reports must stay within the default limit of its reader.
  boost::system::error_code error;
  auto value = json::parse(troupe::text::valid_utf8(input), error, {}, options);
  if (!value.is_object()) return std::nullopt;
  sanitize_untrusted(value);
  return std::move(value.get_object());
}

} // namespace troupe::api
