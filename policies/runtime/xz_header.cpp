#include "policies/runtime/xz_header.hpp"
#include <algorithm>

namespace troupe::policies::oci {

std::uint64_t xz_dictionary_bytes(std::string_view start) noexcept {
  constexpr std::size_t block_flags_offset = 13;
  constexpr std::uint64_t lzma2_filter = 0x21;
  if (!start.starts_with(xz_magic) || start.size() <= block_flags_offset) return 0;
  const auto flags = static_cast<unsigned char>(start[block_flags_offset]);
  auto rest = start.substr(block_flags_offset + 1);
  const auto take_number = [&rest] {
    std::uint64_t out = 0;
    for (unsigned shift = 0; shift < 63 && !rest.empty(); shift += 7) {
      const auto byte = static_cast<unsigned char>(rest.front());
      rest.remove_prefix(1);
      out |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte < 0x80) break;
    }
    return out;
  };
  for (const unsigned has_size : {0x40U, 0x80U})
    if ((flags & has_size) != 0) take_number();
  for (unsigned filter = 0; filter <= (flags & 3U); ++filter) {
    const auto id = take_number();
    const auto property_bytes = take_number();
    if (id == lzma2_filter && !rest.empty()) {
      const auto code = static_cast<unsigned char>(rest.front()) & 0x3FU;
      return std::uint64_t{2U | (code & 1U)} << ((code / 2) + 11);
    }
    rest.remove_prefix(std::min<std::uint64_t>(property_bytes, rest.size()));
  }
  return 0;
}

} // namespace troupe::policies::oci
