#pragma once
#include <optional>
#include <string>
#include <string_view>

/// UTF-8, percent-encoding and backslash escapes.
namespace troupe::text {

/// Whether `byte` continues a UTF-8 sequence, rather than starting a character.
constexpr bool is_continuation(char byte) noexcept { return (byte & 0xC0) == 0x80; }
[[nodiscard]] std::size_t count_characters(std::string_view input) noexcept;
/// Returns the offset of the first byte that is not well-formed UTF-8 (RFC 3629), or `npos`.
[[nodiscard]] std::size_t find_invalid_utf8(std::string_view input) noexcept;
[[nodiscard]] inline bool is_utf8(std::string_view input) noexcept { return find_invalid_utf8(input) == input.npos; }
/// U+FFFD, which stands for a byte that is not valid UTF-8.
inline constexpr std::string_view replacement_character = "\xef\xbf\xbd";
/// Replaces each invalid byte with U+FFFD, as Go's JSON encoder does.
[[nodiscard]] std::string valid_utf8(std::string_view input);
/// These return at most `size` bytes, and do not split a character.
[[nodiscard]] std::string_view first_bytes(std::string_view input, std::size_t size) noexcept;
[[nodiscard]] std::string_view last_bytes(std::string_view input, std::size_t size) noexcept;
/// Writes one to four bytes at `out`, and returns their end.
char* write_utf8(char* out, char32_t character) noexcept;
void append_utf8(std::string& out, char32_t character);

/// Replaces each byte that `keep` rejects with %XX.
[[nodiscard]] std::string percent_encode(std::string_view input, bool (*keep)(char));
/// Returns nothing if a '%' is not followed by two hexadecimal digits.
[[nodiscard]] std::optional<std::string> percent_decode(std::string_view input, bool plus_is_space = false);

/// Writes the characters in `named` as short escapes, such as \n or \", and other control characters as \xNN.
[[nodiscard]] std::string backslash_escape(std::string_view input, std::string_view named);

/// Makes text from another program or host safe for a terminal. Writes control characters other than tabs and line
/// feeds as \xNN, and replaces invalid UTF-8.
[[nodiscard]] std::string escape_controls(std::string_view input);

/// Puts a backslash before each character that is in `special`.
[[nodiscard]] std::string escape_characters(std::string_view input, std::string_view special);

/// Escapes a path for a command that the user will paste into a shell. It uses backslashes, because messages put
/// quotes around whole commands.
[[nodiscard]] inline std::string shell_word(std::string_view text) {
  constexpr std::string_view special = " \t\\'\"`$&|;<>()[]{}*?!#~";
  return text::escape_characters(text, special);
}

} // namespace troupe::text
