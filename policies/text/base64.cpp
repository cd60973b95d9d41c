#include "policies/text/base64.hpp"
#include "policies/text/byte_scan.hpp"
#include <absl/strings/escaping.h>
#include <algorithm>
#include <array>
#include <cstdint>

// Abseil's decoders accept spaces, missing padding and '.' as padding, which Go rejects. Only its encoders are used.
namespace troupe::text {

namespace {

using digit_table = std::array<std::int8_t, 256>;

constexpr digit_table digit_values(std::string_view alphabet) {
  digit_table table{};
  table.fill(-1);
  for (std::size_t i = 0; i < alphabet.size(); ++i)
    table[static_cast<unsigned char>(alphabet[i])] = static_cast<std::int8_t>(i);
  return table;
}
constexpr auto standard_digits = digit_values("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
constexpr auto url_digits = digit_values("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");

struct decoded_prefix {
  std::string bytes;
  std::size_t digits = 0;
  std::size_t end = 0; ///< The offset of the first character that is neither a digit nor a line break.
};

/// Decodes groups of four digits up to the first other character, and returns the number of digits.
std::size_t decode_groups(std::string_view input, const digit_table& values, char* out) {
  const auto digit = [&](std::size_t at) -> int { return values[static_cast<unsigned char>(input[at])]; };
  std::size_t at = 0;
  for (; at + 4 <= input.size(); at += 4) {
    const int bits = digit(at) << 18 | digit(at + 1) << 12 | digit(at + 2) << 6 | digit(at + 3);
    if (bits < 0) break;
    *out++ = static_cast<char>(bits >> 16);
    *out++ = static_cast<char>(bits >> 8);
    *out++ = static_cast<char>(bits);
  }
  return at;
}

decoded_prefix decode_prefix(std::string_view input, const digit_table& values) {
  std::string bytes(input.size() * 3 / 4, '\0');
  std::size_t digits = decode_groups(input, values, bytes.data()), at = digits;
  char* out = bytes.data() + digits / 4 * 3;
  std::uint32_t bits = 0;
  for (; at < input.size(); ++at) {
    const auto value = values[static_cast<unsigned char>(input[at])];
    if (value < 0) {
      if (input[at] == '\n' || input[at] == '\r') continue;
      break;
    }
    bits = bits << 6 | static_cast<std::uint8_t>(value);
    // Every digit except the first of a group completes a byte.
    if (const auto place = digits++ % 4; place > 0) *out++ = static_cast<char>(bits >> (6 - 2 * place));
  }
  bytes.resize(digits * 3 / 4);
  return {std::move(bytes), digits, at};
}

/// Checks the input from offset `at`, which follows a last group of `digits` digits. Returns the offset of an error.
std::optional<std::size_t> padding_error(std::string_view input, std::size_t at, std::size_t digits) {
  // Go reports the start of an incomplete group.
  if (at == input.size()) return digits == 0 ? std::nullopt : std::optional(at - digits);
  if (input[at] != '=' || digits < 2) return at;
  for (; digits < 4; ++digits) {
    if (at == input.size()) return at;
    // If the second '=' is missing, Go reports the character before it.
    if (input[at] != '=') return at - 1;
    at = std::min(input.find_first_not_of("\r\n", at + 1), input.size());
  }
  return at == input.size() ? std::nullopt : std::optional(at);
}

} // namespace

std::string encode_base64(std::string_view bytes) { return absl::Base64Escape({bytes.data(), bytes.size()}); }
std::string encode_base64url(std::string_view bytes) { return absl::WebSafeBase64Escape({bytes.data(), bytes.size()}); }

std::optional<std::string> decode_base64(std::string_view input, std::size_t* error_at) {
  auto decoded = decode_prefix(input, standard_digits);
  const auto error = padding_error(input, decoded.end, decoded.digits % 4);
  if (!error) return std::move(decoded.bytes);
  if (error_at) *error_at = *error;
  return std::nullopt;
}

std::optional<std::string> decode_base64url(std::string_view input) {
  auto decoded = decode_prefix(input, url_digits);
  if (decoded.digits != input.size() || decoded.digits % 4 == 1) return std::nullopt;
  return std::move(decoded.bytes);
}

bool is_canonical_base64(std::string_view input) noexcept {
  const auto digits = bytes_before(input, [](auto c) {
    const auto lower = c | 0x20;
    return ((lower < 'a') | (lower > 'z')) & ((c < '/') | (c > '9')) & (c != '+');
  });
  const auto padding = input.substr(digits);
  if (input.size() % 4 != 0 || !std::string_view("==").starts_with(padding)) return false;
  const int unused_bits = (1 << 2 * padding.size()) - 1;
  return padding.empty() || (standard_digits[static_cast<unsigned char>(input[digits - 1])] & unused_bits) == 0;
}

std::optional<std::string> decode_base64_strict(std::string_view input) {
  return is_canonical_base64(input) ? decode_base64(input) : std::nullopt;
}

std::optional<std::string> decode_base64url_strict(std::string_view input) {
  auto bytes = decode_base64url(input);
  if (bytes && encode_base64url(*bytes) != input) bytes.reset();
  return bytes;
}

std::size_t decoded_size(std::string_view input) noexcept {
  std::size_t digits = std::min({input.find('='), input.find('\n'), input.find('\r'), input.size()});
  for (const char c : input.substr(digits))
    digits += c != '=' && c != '\n' && c != '\r';
  return digits * 3 / 4;
}

} // namespace troupe::text
