#pragma once
#include "policies/api/time.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Which writes of Kubernetes Leases may stay in memory (docs/internals/decisions.md#lease-renewals).
namespace troupe::policies::cluster {

inline constexpr std::string_view lease_objects_prefix = "/registry/leases.coordination.k8s.io/";
/// The shard's ID follows. The key exists while the shard has a renewal window.
inline constexpr std::string_view renewal_window_prefix = "/troupe/renewals/";

/// What a new leader must know about renewals that may have been lost.
struct renewal_window {
  static constexpr std::int64_t revisions_max = 4096;

  std::int64_t revisions = 0; ///< How many are reserved after the revision of the window's key
  std::vector<std::string> keys{};
};

/// The state of a leader that has no window. All times are on its monotonic clock.
struct window_conditions {
  std::chrono::nanoseconds now{0}, last_write{0}, retry_at{0}, next_probe{0};
  bool is_healthy = false;   ///< The membership is stable, and no member is down or impaired.
  bool is_supported = false; ///< All members have confirmed that they support windows.
  bool is_fenced = false;    ///< Leases are moving to another shard.
};

enum class window_step : std::uint8_t { wait, probe_members, open };

/// Members are probed even while the shard is busy, so that a window can open as soon as it is idle.
[[nodiscard]] window_step next_window_step(const window_conditions& shard);

[[nodiscard]] std::string encode_renewal_window(const renewal_window& window);
/// A malformed value reserves the most revisions, and has no keys.
[[nodiscard]] renewal_window decode_renewal_window(std::string_view stored);

/// Returns the Lease's duration if the stored values differ only in a later `renewTime`. Encrypted and large values
/// never qualify.
[[nodiscard]] std::optional<std::chrono::seconds> plain_renewal(std::string_view before, std::string_view after);

/// Whether the key is the Lease of a node or of an elected component. A recovery avoids renewing these, because that
/// would delay the reaction to a failed host. Their holders never rely on a renewal that was not acknowledged.
[[nodiscard]] bool is_host_lease(std::string_view key);

/// Returns the stored Lease as if its holder had just renewed it, or nothing if it has no holder.
[[nodiscard]] std::optional<std::string> renewed_lease(std::string_view stored, api::time_point now);

} // namespace troupe::policies::cluster
