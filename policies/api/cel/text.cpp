#include "policies/api/cel/text.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstring>

namespace troupe::policies::cel {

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

std::size_t find_text(std::string_view text, std::string_view part, std::size_t from) noexcept {
  if (from > text.size() || part.size() > text.size() - from) return text.npos;
  if (part.empty()) return from;
  const auto* found =
      static_cast<const char*>(memmem(text.data() + from, text.size() - from, part.data(), part.size()));
  return found ? std::size_t(found - text.data()) : text.npos;
}

std::size_t character_offset(std::string_view text, std::size_t index) noexcept {
  std::size_t at = 0;
  for (; index > 0 && at < text.size(); --index)
    do
      ++at;
    while (at < text.size() && is_continuation(text[at]));
  return at;
}

std::optional<std::string> from_base64(std::string_view text) {
  if (text.find_first_of("\r\n") != text.npos) return std::nullopt;
  return text::decode_base64(text::replace_all(text::replace_all(text, "-", "+"), "_", "/"));
}

} // namespace troupe::policies::cel
