#pragma once
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::cel {

using text::all_digits, text::is_digit, text::is_hex, text::is_letter, text::parse_integer, text::split, text::to_lower;
using text::append_utf8, text::count_characters, text::is_continuation, text::is_utf8, text::percent_decode;

/// Returns nothing for malformed input and on overflow. Underflow gives zero.
[[nodiscard]] std::optional<double> parse_double(std::string_view text);
/// As Go's %g.
[[nodiscard]] std::string double_text(double number);

/// As `find`, in linear time.
[[nodiscard]] std::size_t find_text(std::string_view text, std::string_view part, std::size_t from = 0) noexcept;

/// The byte at which the character of that index begins; the size of the text if it has no more.
[[nodiscard]] std::size_t character_offset(std::string_view text, std::size_t index) noexcept;

/// With padding, in the standard alphabet or that for URLs.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

} // namespace troupe::policies::cel
