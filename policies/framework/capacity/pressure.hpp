#pragma once
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Decides how much more data a cluster can take. See docs/guide/recovery.md.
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

enum class resource : std::uint8_t { memory, storage };

/// A limit of one host. It restricts nothing at the level `none`.
struct restriction {
  std::string node;
  resource kind = resource::memory;
  pressure level = pressure::none;
  std::uint64_t used = 0, limit = 0;
  std::vector<std::string> namespaces{}; ///< Those that cannot grow even at `high`, largest first
  bool follows_disk = false;             ///< The quota comes from the free space, and not from a setting.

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

/// This host, or an API server that it is linked to.
struct server_limits {
  std::vector<restriction> limits;
  bool has_store = false;
  bool is_irreplaceable = false; ///< No other host can run one of its elected components.
};
/// Whether enough servers are clearly larger than `host`, so that its `limit` need not restrict writes. It compares
/// limits and not usage, because equal hosts fill up together. `store_hosts` includes the hosts that are down.
[[nodiscard]] bool can_outgrow(const server_limits& host, const restriction& limit,
                               const std::vector<server_limits>& servers, std::size_t store_hosts);

/// False for the types that define access, admission and network rules, which must never be outdated.
[[nodiscard]] bool may_suspend(std::string_view type);

struct memory_reading {
  std::uint64_t limit = 0, used = 0;
  std::uint64_t cache_limit = 0; ///< The usage at which caches must stop growing
};

/// Decides how large the cache of one type may be. While memory is short, only a type that keeps growing is stopped.
class cache_allowance {
public:
  [[nodiscard]] bool admits(const memory_reading& memory, std::uint64_t bytes);
  /// The load replaces objects of `held_bytes`, and shares those that are unchanged. `is_retry` is set if the type did
  /// not fit before. It must then fit with room to spare, unless caches may grow up to `critical`.
  void begin_load(const memory_reading& memory, std::uint64_t held_bytes, bool is_retry);
  [[nodiscard]] bool admits_load(const memory_reading& memory, std::uint64_t loaded_bytes);

private:
  std::uint64_t baseline_ = 0, held_ = 0, used_before_load_ = 0;
  std::optional<std::uint64_t> retry_max_;
};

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

/// Decides when a host that is short of memory runs its controllers. Stopping them frees memory that they need again
/// when they resume, so each pause lasts twice as long as the previous one, unless objects are deleted.
class controller_pause {
public:
  using instant = std::chrono::steady_clock::time_point;

  /// `saved` is the last `state_to_save` of a process that was killed, or 0. After a kill, the host starts paused.
  controller_pause(unsigned saved, instant now) : pauses_(saved), paused_(saved > 0), since_(now) {}

  /// `weight` is the `memory_weight` of all objects.
  void observe(pressure level, std::int64_t weight, instant now);
  [[nodiscard]] bool paused() const { return paused_; }
  /// Is 0 unless a kill of the process would probably be due to a lack of memory.
  [[nodiscard]] unsigned state_to_save() const;

private:
  unsigned pauses_;
  bool paused_;
  instant since_;
  pressure level_ = pressure::none;
  std::int64_t peak_weight_ = 0;
};

} // namespace troupe::policies::capacity
