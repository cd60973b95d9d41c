#pragma once
#include "policies/text/strings.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::cel {

using text::all_digits, text::is_digit, text::is_hex, text::is_letter, text::parse_integer, text::split, text::to_lower;

/// Whether the byte is not the first of a character in UTF-8.
constexpr bool is_continuation(char c) noexcept { return (c & 0xC0) == 0x80; }

/// Returns nothing for malformed input and on overflow. Underflow gives zero.
[[nodiscard]] std::optional<double> parse_double(std::string_view text);
/// As Go's %g.
[[nodiscard]] std::string double_text(double number);

/// As `find`, in linear time.
[[nodiscard]] std::size_t find_text(std::string_view text, std::string_view part, std::size_t from = 0) noexcept;

[[nodiscard]] std::size_t count_characters(std::string_view text) noexcept;
/// The byte at which the character of that index begins; the size of the text if it has no more.
[[nodiscard]] std::size_t character_offset(std::string_view text, std::size_t index) noexcept;
[[nodiscard]] bool is_utf8(std::string_view text) noexcept;
void append_utf8(std::string& out, char32_t character);

/// With padding, in the standard alphabet or that for URLs.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

} // namespace troupe::policies::cel
