#pragma once
#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// String functions for ASCII. They ignore the locale and leave other bytes unchanged.
namespace troupe::text {

constexpr bool is_digit(char c) noexcept { return c >= '0' && c <= '9'; }
constexpr bool is_lower(char c) noexcept { return c >= 'a' && c <= 'z'; }
constexpr bool is_upper(char c) noexcept { return c >= 'A' && c <= 'Z'; }
constexpr bool is_letter(char c) noexcept { return is_lower(c) || is_upper(c); }
constexpr bool is_alnum(char c) noexcept { return is_letter(c) || is_digit(c); }
constexpr bool is_lower_alnum(char c) noexcept { return is_lower(c) || is_digit(c); }
constexpr char to_lower(char c) noexcept { return is_upper(c) ? static_cast<char>(c - 'A' + 'a') : c; }

/// Returns -1 if `c` is not a hexadecimal digit.
constexpr int hex_value(char c) noexcept {
  if (is_digit(c)) return c - '0';
  return to_lower(c) >= 'a' && to_lower(c) <= 'f' ? to_lower(c) - 'a' + 10 : -1;
}
constexpr bool is_hex(char c) noexcept { return hex_value(c) >= 0; }

/// Returns false for an empty string.
constexpr bool all_digits(std::string_view input) noexcept {
  return !input.empty() && std::all_of(input.begin(), input.end(), is_digit);
}

constexpr bool iequals(std::string_view a, std::string_view b) noexcept {
  if (a.size() != b.size()) return false;
  for (std::size_t i = 0; i < a.size(); ++i)
    if (to_lower(a[i]) != to_lower(b[i])) return false;
  return true;
}

/// Removes `characters` from both ends. The result points into `input`.
[[nodiscard]] constexpr std::string_view trim(std::string_view input,
                                              std::string_view characters = " \t\r\n") noexcept {
  input.remove_prefix(std::min(input.find_first_not_of(characters), input.size()));
  return input.substr(0, input.find_last_not_of(characters) + 1);
}

/// Removes spaces and tabs from both ends, as HTTP does for header values.
[[nodiscard]] constexpr std::string_view trim_blanks(std::string_view input) noexcept {
  while (input.starts_with(' ') || input.starts_with('\t'))
    input.remove_prefix(1);
  while (input.ends_with(' ') || input.ends_with('\t'))
    input.remove_suffix(1);
  return input;
}

/// Removes the longest prefix whose characters satisfy `predicate` from `input`, and returns it.
constexpr std::string_view take_while(std::string_view& input, bool (*predicate)(char)) {
  const std::string_view prefix(input.begin(), std::find_if_not(input.begin(), input.end(), predicate));
  input.remove_prefix(prefix.size());
  return prefix;
}

/// Returns the text before the first `separator`, or all of it, and removes that text and the separator from `input`.
constexpr std::string_view take_until(std::string_view& input, char separator) {
  const auto part = input.substr(0, input.find(separator));
  input.remove_prefix(std::min(part.size() + 1, input.size()));
  return part;
}

[[nodiscard]] std::string lower(std::string_view input);
[[nodiscard]] std::string upper(std::string_view input);
[[nodiscard]] std::string replace_all(std::string_view input, std::string_view from, std::string_view to);
/// Encodes each byte as two lowercase hexadecimal digits.
[[nodiscard]] std::string to_hex(std::string_view bytes);

/// Keeps empty parts, so an empty input has one part. The parts point into `input`.
[[nodiscard]] std::vector<std::string_view> split(std::string_view input, char separator);

template <class Strings> [[nodiscard]] std::string join(const Strings& parts, std::string_view separator) {
  std::string out;
  std::string_view before;
  for (const auto& part : parts) {
    out.append(before).append(part);
    before = separator;
  }
  return out;
}

/// All of `input` must be a number that fits into `Integer`. Leading zeros are valid; '+' and spaces are not.
template <class Integer>
[[nodiscard]] std::optional<Integer> parse_integer(std::string_view input, int base = 10) noexcept {
  Integer number{};
  const auto [end, error] = std::from_chars(input.data(), input.data() + input.size(), number, base);
  if (error != std::errc{} || end != input.data() + input.size()) return std::nullopt;
  return number;
}

/// Returns the number at the start of `input`, or `otherwise` if there is none that fits into `Number`.
template <class Number> [[nodiscard]] Number leading_number(std::string_view input, Number otherwise = 0) noexcept {
  std::from_chars(input.data(), input.data() + input.size(), otherwise);
  return otherwise;
}

} // namespace troupe::text
