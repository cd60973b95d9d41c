#include "policies/text/encoding.hpp"
#include "policies/text/byte_scan.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::text {

std::size_t count_characters(std::string_view input) noexcept {
  return input.size() - static_cast<std::size_t>(std::ranges::count_if(input, is_continuation));
}

std::size_t find_invalid_utf8(std::string_view input) noexcept {
  auto byte = [&](std::size_t i) { return static_cast<unsigned char>(input[i]); };
  std::size_t at = 0;
  while (at < input.size()) {
    const unsigned char c = byte(at);
    if (c < 0x80) {
      at += bytes_before(input.substr(at), [](auto each) { return each >= 0x80; });
      continue;
    }
    const std::size_t length = c >= 0xc2 && c <= 0xdf ? 2 : (c & 0xf0) == 0xe0 ? 3 : c >= 0xf0 && c <= 0xf4 ? 4 : 0;
    if (length == 0 || at + length > input.size()) return at;
    for (std::size_t i = 1; i < length; ++i)
      if ((byte(at + i) & 0xc0) != 0x80) return at;
    const unsigned char d = byte(at + 1);
    // Overlong forms, surrogates, and code points above U+10FFFF.
    if ((c == 0xe0 && d < 0xa0) || (c == 0xed && d > 0x9f) || (c == 0xf0 && d < 0x90) || (c == 0xf4 && d > 0x8f))
      return at;
    at += length;
  }
  return input.npos;
}

std::string valid_utf8(std::string_view input) {
  std::string out;
  for (auto at = find_invalid_utf8(input); at != input.npos; at = find_invalid_utf8(input)) {
    out.append(input.substr(0, at)).append(replacement_character);
    input.remove_prefix(at + 1);
  }
  out += input;
  return out;
}

constexpr int continuation_bytes_max = 3;

std::string_view first_bytes(std::string_view input, std::size_t size) noexcept {
  if (input.size() <= size) return input;
  for (int i = 0; i < continuation_bytes_max && size > 0 && is_continuation(input[size]); ++i)
    --size;
  input.remove_suffix(input.size() - size);
  return input;
}

std::string_view last_bytes(std::string_view input, std::size_t size) noexcept {
  if (input.size() <= size) return input;
  input.remove_prefix(input.size() - size);
  for (int i = 0; i < continuation_bytes_max && !input.empty() && is_continuation(input.front()); ++i)
    input.remove_prefix(1);
  return input;
}

char* write_utf8(char* out, char32_t character) noexcept {
  static constexpr unsigned leads[] = {0, 0xC0, 0xE0, 0xF0};
  int more = character < 0x80 ? 0 : character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
  *out++ = static_cast<char>(leads[more] | character >> 6 * more);
  while (more-- > 0)
    *out++ = static_cast<char>(0x80 | (character >> 6 * more & 0x3F));
  return out;
}

void append_utf8(std::string& out, char32_t character) {
  char bytes[4];
  out.append(bytes, write_utf8(bytes, character));
}

std::string percent_encode(std::string_view input, bool (*keep)(char)) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string out;
  out.reserve(input.size());
  for (const char c : input) {
    if (keep(c))
      out += c;
    else
      out.append({'%', digits[c >> 4 & 15], digits[c & 15]});
  }
  return out;
}

std::optional<std::string> percent_decode(std::string_view input, bool plus_is_space) {
  if (input.find('%') == input.npos && (!plus_is_space || input.find('+') == input.npos)) return std::string(input);
  std::string out;
  out.reserve(input.size());
  for (std::size_t i = 0; i < input.size(); ++i) {
    if (input[i] != '%') {
      out += input[i] == '+' && plus_is_space ? ' ' : input[i];
      continue;
    }
    if (i + 2 >= input.size() || !is_hex(input[i + 1]) || !is_hex(input[i + 2])) return std::nullopt;
    out += static_cast<char>(hex_value(input[i + 1]) * 16 + hex_value(input[i + 2]));
    i += 2;
  }
  return out;
}

std::string escape_controls(std::string_view input) {
  const auto valid = valid_utf8(input);
  std::string out;
  for (std::size_t i = 0; i < valid.size(); ++i) {
    const auto byte = static_cast<unsigned char>(valid[i]);
    // U+009B and its neighbors also start escape sequences.
    if (byte == 0xc2 && static_cast<unsigned char>(valid[i + 1]) < 0xa0)
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(valid[++i]));
    else if ((byte < 0x20 && byte != '\n' && byte != '\t') || byte == 0x7f)
      out += fmt::format("\\x{:02x}", byte);
    else
      out += valid[i];
  }
  return out;
}

std::string backslash_escape(std::string_view input, std::string_view named) {
  constexpr std::string_view controls = "\a\b\f\n\r\t\v", letters = "abfnrtv";
  std::string out;
  for (const char c : input) {
    if (named.find(c) != named.npos)
      out.append({'\\', controls.find(c) == controls.npos ? c : letters[controls.find(c)]});
    else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f)
      out += fmt::format("\\x{:02x}", static_cast<int>(c));
    else
      out += c;
  }
  return out;
}

std::string escape_characters(std::string_view input, std::string_view special) {
  std::string out;
  for (const char c : input) {
    if (special.find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out;
}

} // namespace troupe::text
