#include "policies/api/cel/text.hpp"
#include <algorithm>
#include <cmath>
#include <cstring>

namespace troupe::policies::cel {

namespace {
constexpr std::string_view base64_digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
}

std::optional<double> parse_double(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (end != text.data() + text.size() || error == std::errc::invalid_argument) return std::nullopt;
  if (error == std::errc{}) return number;
  number = std::strtod(std::string(text).c_str(), nullptr);
  return std::isinf(number) ? std::nullopt : std::optional(number);
}

std::string double_text(double number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0 ? "+Inf" : "-Inf";
  const double magnitude = std::abs(number);
  const bool plain = magnitude == 0 || (magnitude >= 1e-4 && magnitude < 1e6);
  char digits[40];
  const auto form = plain ? std::chars_format::fixed : std::chars_format::scientific;
  return {digits, std::to_chars(digits, digits + sizeof digits, number, form).ptr};
}

bool all_digits(std::string_view text) noexcept {
  return !text.empty() && std::all_of(text.begin(), text.end(), is_digit);
}

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (auto end = text.find(separator); end != text.npos; end = text.find(separator)) {
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  parts.push_back(text);
  return parts;
}

std::size_t find_text(std::string_view text, std::string_view part, std::size_t from) noexcept {
  if (from > text.size() || part.size() > text.size() - from) return text.npos;
  if (part.empty()) return from;
  const auto* found =
      static_cast<const char*>(memmem(text.data() + from, text.size() - from, part.data(), part.size()));
  return found ? std::size_t(found - text.data()) : text.npos;
}

std::size_t count_characters(std::string_view text) noexcept {
  std::size_t count = 0;
  for (char c : text)
    count += !is_continuation(c);
  return count;
}

std::size_t character_offset(std::string_view text, std::size_t index) noexcept {
  std::size_t at = 0;
  for (; index > 0 && at < text.size(); --index)
    do
      ++at;
    while (at < text.size() && is_continuation(text[at]));
  return at;
}

bool is_utf8(std::string_view text) noexcept {
  static constexpr char32_t least[] = {0, 0x80, 0x800, 0x10000};
  for (std::size_t at = 0; at < text.size();) {
    const auto first = static_cast<unsigned char>(text[at++]);
    if (first < 0x80) continue;
    if (first < 0xC0 || first > 0xF4) return false;
    const int more = first >= 0xF0 ? 3 : first >= 0xE0 ? 2 : 1;
    char32_t character = first & (0x3F >> more);
    for (int i = 0; i < more; ++i, ++at) {
      if (at == text.size() || !is_continuation(text[at])) return false;
      character = character << 6 | (text[at] & 0x3F);
    }
    if (character < least[more] || character > 0x10FFFF || (character >= 0xD800 && character < 0xE000)) return false;
  }
  return true;
}

void append_utf8(std::string& out, char32_t character) {
  static constexpr unsigned leads[] = {0, 0xC0, 0xE0, 0xF0};
  int more = character < 0x80 ? 0 : character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
  out += char(leads[more] | character >> 6 * more);
  while (more-- > 0)
    out += char(0x80 | (character >> 6 * more & 0x3F));
}

std::string to_base64(std::string_view bytes) {
  std::string out;
  unsigned bits = 0, count = 0;
  for (char c : bytes) {
    bits = bits << 8 | static_cast<unsigned char>(c);
    for (count += 8; count >= 6; count -= 6)
      out += base64_digits[bits >> (count - 6) & 63];
  }
  if (count > 0) out += base64_digits[bits << (6 - count) & 63];
  out.append((4 - out.size() % 4) % 4, '=');
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  text.remove_suffix(text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0);
  std::string out;
  unsigned bits = 0, count = 0;
  for (char c : text) {
    const auto digit = base64_digits.find(c == '-' ? '+' : c == '_' ? '/' : c);
    if (digit == text.npos) return std::nullopt;
    bits = bits << 6 | unsigned(digit);
    if ((count += 6) >= 8) out += char(bits >> (count -= 8));
  }
  return out;
}

} // namespace troupe::policies::cel
