#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

/// Decides how much more data a cluster can take. See docs/guide/memory.md.
namespace troupe::policies::capacity {

/// How close a host is to its memory budget or storage quota. Hosts exchange these numbers.
enum class pressure : std::uint8_t {
  none = 0,
  high = 1,     ///< The largest namespaces cannot grow.
  full = 2,     ///< Only the objects that keep the cluster running can grow.
  critical = 3, ///< A host that is this short of memory pauses its controllers.
};

[[nodiscard]] constexpr std::string_view to_text(pressure level) {
  constexpr std::string_view names[] = {"none", "high", "full", "critical"};
  return names[static_cast<std::uint8_t>(level)];
}

/// The total size of some API objects.
struct data_size {
  std::int64_t objects = 0;
  std::int64_t stored_bytes = 0;
  std::int64_t resident_bytes = 0; ///< The stored bytes of the objects whose bodies are in memory

  data_size& operator+=(const data_size& other) {
    objects += other.objects;
    stored_bytes += other.stored_bytes;
    resident_bytes += other.resident_bytes;
    return *this;
  }
};
/// Cluster-scoped objects have the empty key.
using namespace_sizes = std::map<std::string, data_size, std::less<>>;

struct restriction;

} // namespace troupe::policies::capacity
