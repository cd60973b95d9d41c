#pragma once
#include <cstdint>
#include <string_view>

namespace troupe::policies::oci {

inline constexpr std::string_view xz_magic{"\xfd\x37zXZ\0", 6};
/// A stream's header and the largest possible header of its first block
inline constexpr std::size_t xz_header_bytes_max = 12 + 1024;

/// Returns the size of the dictionary that the first block of an xz stream needs, or 0 if `start` does not state it.
[[nodiscard]] std::uint64_t xz_dictionary_bytes(std::string_view start) noexcept;

} // namespace troupe::policies::oci
