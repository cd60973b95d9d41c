#pragma once
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace troupe::text {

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
  }
  while (at < input.size() && !stops(static_cast<unsigned char>(input[at])))
    ++at;
  return at;
}

/// Returns the length of the prefix that needs no escapes in a JSON string.
[[nodiscard]] inline std::size_t plain_json_prefix(std::string_view input) noexcept {
  return bytes_before(input, [](auto c) { return (c < 0x20) | (c == '"') | (c == '\\'); });
}

} // namespace troupe::text
