#include "policies/api/cli/text.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/api/selector.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>

namespace troupe::policies::kubectl {

words split(std::string_view text, char separator) {
  if (text.empty()) return {};
  const auto parts = text::split(text, separator);
  return words(parts.begin(), parts.end());
}

std::pair<std::string, std::string> cut(std::string_view text, std::string_view separator) {
  const auto at = text.find(separator);
  return {std::string(text.substr(0, at)), at == text.npos ? "" : std::string(text.substr(at + separator.size()))};
}

std::string join(const words& parts, std::string_view separator) { return text::join(parts, separator); }

bool contains(const words& all, std::string_view one) { return std::find(all.begin(), all.end(), one) != all.end(); }

bool has(std::string_view text, std::string_view part) { return text.find(part) != text.npos; }

std::string trim(std::string_view input) { return std::string(text::trim(input)); }

std::string or_else(std::string text, std::string_view otherwise) {
  return text.empty() ? std::string(otherwise) : std::move(text);
}

std::string quote(std::string_view text) { return api::quote_string(text); }

std::string printable(std::string_view text) {
  return text::escape_controls(replace_all(replace_all(text, "\x1b", "^["), "\r", "\\r"));
}

std::string pairs_text(view map, std::string_view separator) {
  words out;
  for (const auto& [key, value] : map.members())
    out.push_back(key + "=" + value.text());
  return join(out, separator);
}

std::string selector_query(view selector) {
  if (!selector["matchLabels"].value().is_object() && !selector["matchExpressions"].value().is_array())
    return pairs_text(selector);
  const auto parsed = api::label_selector::from_document(selector.value().if_object());
  if (!parsed) fail("invalid label selector: {}", parsed.error().message);
  return parsed->text();
}

std::optional<std::int64_t> parse_integer(std::string_view input) { return text::parse_integer<std::int64_t>(input); }

std::optional<std::chrono::milliseconds> parse_duration(std::string_view input) {
  const auto duration = text::parse_duration(input);
  return duration ? std::optional(std::chrono::duration_cast<std::chrono::milliseconds>(*duration)) : std::nullopt;
}

std::string from_base64(std::string_view input) {
  std::size_t at = 0;
  auto bytes = text::decode_base64(input, &at);
  if (!bytes) fail("illegal base64 data at input byte {}", at);
  return std::move(*bytes);
}

} // namespace troupe::policies::kubectl
