#include "storage/engine/checksum.hpp"
#include <algorithm>
#include <isa-l/crc.h>

namespace troupe::storage::engine {

std::uint32_t crc32c(std::string_view bytes, std::uint32_t before) noexcept {
  constexpr std::size_t piece_max = 1 << 30; // ISA-L takes the size as an int.
  auto crc = ~before;
  while (!bytes.empty()) {
    const auto size = std::min(bytes.size(), piece_max);
    crc = crc32_iscsi(reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data())), static_cast<int>(size), crc);
    bytes.remove_prefix(size);
  }
  return ~crc;
}

} // namespace troupe::storage::engine
