#pragma once
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace troupe::text {

/// Returns the length of the leading 64-byte groups in which `stops` is never true. See `bytes_before`.
template <class Predicate>
[[nodiscard, gnu::noinline]] std::size_t groups_before(std::string_view input, Predicate stops) noexcept {
  using block [[gnu::vector_size(16)]] = unsigned char;
  const auto test = [&](std::size_t offset) {
    block bytes;
    std::memcpy(&bytes, input.data() + offset, sizeof bytes);
    return std::bit_cast<block>(stops(bytes));
  };
  std::size_t at = 0;
  for (; at + 64 <= input.size(); at += 64) {
    const auto [low, high] =
        std::bit_cast<std::array<std::uint64_t, 2>>(test(at) | test(at + 16) | test(at + 32) | test(at + 48));
    if ((low | high) != 0) break;
  }
  return at;
}

/// Returns the number of bytes before the first one for which `stops` is true. It tests 16 bytes at a time: `stops` is
/// called with an unsigned byte or a vector of them, so it must combine comparisons with `|` and `&`.
template <class Predicate> [[nodiscard]] std::size_t bytes_before(std::string_view input, Predicate stops) noexcept {
  static_assert(std::endian::native == std::endian::little);
  using block [[gnu::vector_size(16)]] = unsigned char;
  std::size_t at = 0;
  for (; at + sizeof(block) <= input.size(); at += sizeof(block)) {
    block bytes;
    std::memcpy(&bytes, input.data() + at, sizeof bytes);
    const auto [low, high] = std::bit_cast<std::array<std::uint64_t, 2>>(stops(bytes));
    if ((low | high) != 0) return at + (low != 0 ? std::countr_zero(low) : 64 + std::countr_zero(high)) / 8;
    if (constexpr std::size_t long_run = 128; at == long_run)
      at += groups_before({input.data() + at + sizeof(block), input.size() - at - sizeof(block)}, stops);
  }
  while (at < input.size() && !stops(static_cast<unsigned char>(input[at])))
    ++at;
  return at;
}

/// Returns the length of the prefix that needs no escapes in a JSON string.
[[nodiscard]] inline std::size_t plain_json_prefix(std::string_view input) noexcept {
  return bytes_before(input, [](auto c) { return (c < 0x20) | (c == '"') | (c == '\\'); });
}

/// Returns `a == b`. Field names are so short that a call of `memcmp` costs more than the comparison.
[[nodiscard, gnu::always_inline]] inline bool equal_bytes(std::string_view a, std::string_view b) noexcept {
  const auto size = a.size();
  if (size != b.size()) return false;
  const char *const x = a.data(), *const y = b.data();
  if (size < 4 || size > 16) return a == b;
  if (size < 8) return std::memcmp(x, y, 4) == 0 && std::memcmp(x + size - 4, y + size - 4, 4) == 0;
  return std::memcmp(x, y, 8) == 0 && std::memcmp(x + size - 8, y + size - 8, 8) == 0;
}

/// Copies the prefix that needs no escapes in a JSON string, and returns its length. It may write up to 16 more
/// bytes, but never more than the size of `from` in total.
[[nodiscard, gnu::always_inline]] inline std::size_t copy_plain_json(char* to, std::string_view from) noexcept {
  using block [[gnu::vector_size(16)]] = unsigned char;
  const auto stops = [](auto c) { return (c < 0x20) | (c == '"') | (c == '\\'); };
  std::size_t at = 0;
  for (; at + sizeof(block) <= from.size(); at += sizeof(block)) {
    block bytes;
    std::memcpy(&bytes, from.data() + at, sizeof bytes);
    std::memcpy(to + at, &bytes, sizeof bytes);
    const auto [low, high] = std::bit_cast<std::array<std::uint64_t, 2>>(stops(bytes));
    if ((low | high) != 0) return at + (low != 0 ? std::countr_zero(low) : 64 + std::countr_zero(high)) / 8;
  }
  for (; at < from.size() && !stops(static_cast<unsigned char>(from[at])); ++at)
    to[at] = from[at];
  return at;
}

/// For each letter after a backslash in JSON, the byte that it stands for. It is 0 for `u` and for invalid letters.
inline constexpr auto unescaped_json_bytes = [] {
  std::array<char, 256> bytes{};
  constexpr std::string_view letters = "\"\\/bfnrt", meanings = "\"\\/\b\f\n\r\t";
  for (std::size_t i = 0; i < letters.size(); ++i)
    bytes[static_cast<unsigned char>(letters[i])] = meanings[i];
  return bytes;
}();

} // namespace troupe::text
