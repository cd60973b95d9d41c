#include "policies/framework/cache_checksum.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/framework/tunable.hpp"

namespace troupe::policies {

namespace {

/// The finalizer of SplitMix64. Without it, the differences of two objects could cancel out in the sum.
std::uint64_t mix(std::uint64_t x) {
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9U;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebU;
  return x ^ (x >> 31);
}

} // namespace

void cache_checksum::add(std::string_view ns, std::string_view name, std::int64_t revision) {
  const auto key = (std::uint64_t{api::fnv1a(ns)} << 32) | api::fnv1a(name);
  sum_ += mix(mix(key) + static_cast<std::uint64_t>(revision));
}

std::uint64_t checksum_of(const api::object_table& objects) {
  cache_checksum sum;
  for (const auto& object : objects)
    sum.add(object->ns(), object->name(), object->revision());
  return sum.value();
}

std::chrono::milliseconds cache_check_delay(std::chrono::seconds interval, std::string_view name) {
  const auto seconds = tunable("watch_cache.check_seconds", interval.count(), 2);
  const std::int64_t jitter = api::fnv1a(name) % 500;
  return std::chrono::milliseconds(seconds * (1000 + jitter));
}

} // namespace troupe::policies
