#pragma once
#include "policies/api/object_table.hpp"
#include <chrono>
#include <cstdint>
#include <string_view>

namespace troupe::policies {

/// Summarizes which versions of which objects a cache has, in any order. Hosts of different versions compare these
/// values, so the function must not change.
class cache_checksum {
public:
  void add(std::string_view ns, std::string_view name, std::int64_t revision);
  [[nodiscard]] std::uint64_t value() const { return sum_; }

private:
  std::uint64_t sum_ = 0;
};

[[nodiscard]] std::uint64_t checksum_of(const api::object_table& objects);

/// The time between two checks of a cache: `interval` and up to half as much again, depending on the cache's name, so
/// that the caches of a host are not checked at once.
[[nodiscard]] std::chrono::milliseconds cache_check_delay(std::chrono::seconds interval, std::string_view name);

} // namespace troupe::policies
