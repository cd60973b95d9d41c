#pragma once
#include <cstdint>
#include <string_view>

namespace troupe::api {

/// The 32-bit hash, for names that every release must derive alike.
[[nodiscard]] constexpr std::uint32_t fnv1a(std::string_view text) noexcept {
  std::uint32_t hash = 2166136261U;
  for (const char c : text)
    hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return hash;
}

} // namespace troupe::api
