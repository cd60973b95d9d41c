#include "policies/framework/capacity/huge_pages.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::capacity {

std::vector<heap_region> heap_regions(std::string_view maps) {
  constexpr std::uint64_t region_bytes_min = std::uint64_t{32} << 20;
  std::vector<heap_region> out;
  while (!maps.empty()) {
    auto line = text::take_until(maps, '\n');
    const auto start = text::parse_integer<std::uint64_t>(text::take_until(line, '-'), 16);
    const auto end = text::parse_integer<std::uint64_t>(text::take_until(line, ' '), 16);
    if (!start || !end || *end < *start || *end - *start < region_bytes_min) continue;
    if (text::trim(line) == "rw-p 00000000 00:00 0") out.push_back({*start, *end - *start});
  }
  return out;
}

bool wants_huge_pages(std::span<const heap_region> regions, std::uint64_t used, std::uint64_t budget) {
  std::uint64_t mapped = 0;
  for (const auto& region : regions)
    mapped += region.bytes;
  return used >= large_heap_bytes && mapped / 2 <= used && std::max(mapped, used) <= budget / 2;
}

} // namespace troupe::policies::capacity
