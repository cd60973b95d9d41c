#pragma once
#include "policies/framework/capacity/pressure.hpp"
#include <functional>
#include <optional>
#include <vector>

namespace troupe::policies::capacity {

enum class resource : std::uint8_t { memory, storage };

/// A limit that one host is close to.
struct restriction {
  std::string node;
  resource kind = resource::memory;
  pressure level = pressure::none;
  std::uint64_t used = 0, limit = 0;
  std::vector<std::string> namespaces{}; ///< Those that cannot grow even at `high`, largest first

  bool operator==(const restriction&) const = default;
};

/// Returns the usage in bytes at which a level begins.
[[nodiscard]] std::uint64_t threshold(resource kind, std::uint64_t limit, pressure level);
/// A level ends slightly below its threshold, so that it does not change with every measurement.
[[nodiscard]] pressure level_of(resource kind, std::uint64_t limit, std::uint64_t used, pressure previous);
/// Returns the namespaces that hold more than the room that is left, largest first. A single namespace therefore stops
/// growing while the others still have room.
[[nodiscard]] std::vector<std::string> large_namespaces(const restriction& state, const namespace_sizes& sizes);
/// Estimates the memory that objects take in caches and controllers.
[[nodiscard]] std::int64_t memory_weight(const data_size& size);

/// Returns, for example, "node a uses 180 MiB of its memory budget of 256 MiB".
[[nodiscard]] std::string usage_text(const restriction& state);
/// Returns what an administrator can do.
[[nodiscard]] std::string remedy_text(resource kind);

/// The format in which API servers exchange their restrictions.
[[nodiscard]] std::string encode_restrictions(const std::vector<restriction>& list);
[[nodiscard]] std::optional<std::vector<restriction>> decode_restrictions(std::string_view encoded);

struct memory_limit {
  std::uint64_t bytes = 0;
  std::string source; ///< "setting", "cgroup" or "host"
};
/// Returns the smallest of the host's memory and the limits of the process's cgroup and its ancestors, or 0 bytes if
/// none is readable. `read` returns a file's content, or an empty string.
[[nodiscard]] memory_limit detect_memory_limit(const std::function<std::string(const std::string&)>& read);
/// Returns the memory that the kernel cannot reclaim from a process, given its /proc/PID/status, or 0 if it is unknown.
[[nodiscard]] std::uint64_t anonymous_memory(std::string_view status);

} // namespace troupe::policies::capacity
