#pragma once
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

/// Decides when the heap uses transparent huge pages. See docs/internals/decisions.md#jemalloc.
namespace troupe::policies::capacity {

/// A process that uses less memory keeps normal pages.
inline constexpr std::uint64_t large_heap_bytes = std::uint64_t{512} << 20;

struct heap_region {
  std::uint64_t start = 0, bytes = 0;
  bool operator==(const heap_region&) const = default;
};

/// Returns the large anonymous mappings of /proc/PID/maps. Thread stacks are too small to be among them.
[[nodiscard]] std::vector<heap_region> heap_regions(std::string_view maps);

/// Huge pages can make all of `regions` resident, including the parts that the allocator has released. That must
/// neither more than double the memory usage, nor bring it near the budget.
[[nodiscard]] bool wants_huge_pages(std::span<const heap_region> regions, std::uint64_t used, std::uint64_t budget);

} // namespace troupe::policies::capacity
