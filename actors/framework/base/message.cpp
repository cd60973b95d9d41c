#include "actors/framework/base/message.hpp"
#include <atomic>
#include <bit>
#include <spdlog/spdlog.h>

namespace troupe::actors {

std::string to_wire(const object_handle& x) { return x ? *x->encoded() : std::string{}; }

object_handle from_wire(const std::string& bytes) {
  if (bytes.empty()) return {};
  object_handle decoded{api::object::parse(bytes)};
  if (decoded) return decoded;
  // Log the 1st, 2nd, 4th and so on, so that a peer cannot flood the log.
  static std::atomic<std::uint64_t> total{0};
  if (const auto count = ++total; std::has_single_bit(count))
    spdlog::error("link: object_undecodable bytes={} total={}", bytes.size(), count);
  return {};
}

} // namespace troupe::actors
