#include "policies/api/cli/text.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/selector.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <charconv>
#include <map>

namespace troupe::policies::kubectl {

words split(std::string_view text, char separator) {
  words out;
  for (std::size_t at = 0; !text.empty() && at <= text.size();) {
    const auto end = std::min(text.find(separator, at), text.size());
    out.emplace_back(text.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

std::pair<std::string, std::string> cut(std::string_view text, std::string_view separator) {
  const auto at = text.find(separator);
  return {std::string(text.substr(0, at)), at == text.npos ? "" : std::string(text.substr(at + separator.size()))};
}

std::string join(const words& parts, std::string_view separator) {
  std::string out;
  for (std::size_t i = 0; i < parts.size(); ++i)
    out.append(i == 0 ? "" : separator).append(parts[i]);
  return out;
}

bool contains(const words& all, std::string_view one) { return std::find(all.begin(), all.end(), one) != all.end(); }

bool has(std::string_view text, std::string_view part) { return text.find(part) != text.npos; }

std::string trim(std::string_view text) {
  const auto first = text.find_first_not_of(" \t\r\n");
  return first == text.npos ? "" : std::string(text.substr(first, text.find_last_not_of(" \t\r\n") - first + 1));
}

std::string lower(std::string text) {
  for (auto& c : text)
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return text;
}

std::string upper(std::string text) {
  for (auto& c : text)
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return text;
}

std::string replaced(std::string text, std::string_view part, std::string_view by) {
  for (auto at = text.find(part); at != text.npos; at = text.find(part, at + by.size()))
    text.replace(at, part.size(), by);
  return text;
}

std::string or_else(std::string text, std::string_view otherwise) {
  return text.empty() ? std::string(otherwise) : std::move(text);
}

std::string quote(std::string_view text) {
  constexpr std::string_view special = "\"\\\n\r\t", letters = "\"\\nrt";
  std::string out = "\"";
  for (const char c : text) {
    if (const auto at = special.find(c); at != special.npos)
      (out += '\\') += letters[at];
    else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f)
      out += fmt::format("\\x{:02x}", static_cast<int>(c));
    else
      out += c;
  }
  return out + '"';
}

std::string printable(std::string text) { return replaced(replaced(std::move(text), "\x1b", "^["), "\r", "\\r"); }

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

std::optional<std::int64_t> parse_integer(std::string_view text) {
  std::int64_t out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(out) : std::nullopt;
}

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
  static const std::map<std::string_view, double> units{{"ns", 1e-6}, {"us", 1e-3}, {"µs", 1e-3}, {"ms", 1},
                                                        {"s", 1e3},   {"m", 6e4},   {"h", 3.6e6}};
  const bool negative = text.starts_with('-');
  if (negative) text.remove_prefix(1);
  if (text.empty()) return std::nullopt;
  if (text == "0") return std::chrono::milliseconds(0);
  double total = 0;
  while (!text.empty()) {
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    const auto unit = units.find(text.substr(0, text.find_first_of("0123456789.")));
    if (error != std::errc() || unit == units.end() || number < 0) return std::nullopt;
    total += number * unit->second;
    text.remove_prefix(unit->first.size());
  }
  constexpr double longest = 9e12; // As Go's, nearly 300 years.
  if (!(total < longest)) return std::nullopt;
  return std::chrono::milliseconds(static_cast<std::int64_t>(negative ? -total : total));
}

std::string to_base64(std::string_view bytes) { return text::encode_base64(bytes); }

std::string from_base64(std::string_view text) {
  std::size_t at = 0;
  auto bytes = text::decode_base64(text, &at);
  if (!bytes) fail("illegal base64 data at input byte {}", at);
  return std::move(*bytes);
}

} // namespace troupe::policies::kubectl
