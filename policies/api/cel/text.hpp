#pragma once
#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::cel {

constexpr bool is_digit(char c) noexcept { return c >= '0' && c <= '9'; }
constexpr bool is_letter(char c) noexcept { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
constexpr char to_lower(char c) noexcept { return c >= 'A' && c <= 'Z' ? char(c + 32) : c; }
constexpr bool is_hex(char c) noexcept { return is_digit(c) || (to_lower(c) >= 'a' && to_lower(c) <= 'f'); }
/// Whether the byte is not the first of a character in UTF-8.
constexpr bool is_continuation(char c) noexcept { return (c & 0xC0) == 0x80; }

/// Empty unless the whole text is a number that fits.
template <class Integer> std::optional<Integer> parse_integer(std::string_view text, int base = 10) {
  Integer number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}
/// Also empty for what is too large; what is too small is zero.
[[nodiscard]] std::optional<double> parse_double(std::string_view text);
/// As Go's %g.
[[nodiscard]] std::string double_text(double number);

[[nodiscard]] bool all_digits(std::string_view text) noexcept;
[[nodiscard]] std::vector<std::string_view> split_at(std::string_view text, char separator);
/// As `find`, in linear time.
[[nodiscard]] std::size_t find_text(std::string_view text, std::string_view part, std::size_t from = 0) noexcept;

[[nodiscard]] std::size_t count_characters(std::string_view text) noexcept;
/// The byte at which the character of that index begins; the size of the text if it has no more.
[[nodiscard]] std::size_t character_offset(std::string_view text, std::size_t index) noexcept;
[[nodiscard]] bool is_utf8(std::string_view text) noexcept;
void append_utf8(std::string& out, char32_t character);

[[nodiscard]] std::string to_base64(std::string_view bytes);
/// With padding, in the standard alphabet or that for URLs.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

} // namespace troupe::policies::cel
