#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

/// Decides which volume jobs run, wait or yield. A node applies it to its sessions, and an API server to its schedule.
///
/// - A namespace runs one regular job at a time. A pod belongs to one namespace, so two jobs never freeze it or run its
///   hooks at once, and a tenant never has more than one slot.
/// - Restores have their own slots. A job that uses one of a restore's PVCs yields to it at once.
/// - If all regular slots are taken, the job that started last yields after a time slice. It loses the least work, and
///   the older jobs are certain to finish. The slice doubles when two long jobs take turns.
///
/// A job that yields is stopped, and its caller starts it again.
namespace troupe::policies::cluster {

/// Waiting jobs are considered in this order.
enum class job_class : std::uint8_t {
  restore,
  cleanup,   ///< Undoes an interrupted job. It needs no slot, and never yields.
  regular,   ///< A backup, check, prune or drill
  exclusive, ///< The job of an API server that does not send a scope. It runs alone, and never yields.
};

/// What a job works on.
struct job_scope {
  job_class kind = job_class::exclusive;
  std::string ns{}; ///< Empty if the job can concern any namespace
  /// The names of the PVCs whose volumes or repositories it uses. A restore writes to the first.
  std::vector<std::string> claims{};

  /// Returns "namespace/name" of the first PVC.
  [[nodiscard]] std::string label() const { return claims.empty() ? ns : ns + "/" + claims.front(); }
};

enum class job_phase : std::uint8_t {
  waiting,
  running,
  stopping, ///< It must end, and keeps its slot until it has.
  stopped,  ///< It has no slot, but its caller may still write to the repositories.
};

struct queued_job {
  job_scope scope{};
  job_phase phase{};
  std::chrono::milliseconds elapsed{};     ///< Since it began to wait, or to run
  std::chrono::milliseconds longest_run{}; ///< Before it yielded
};

inline constexpr std::chrono::seconds job_time_slice{30};
inline constexpr std::size_t restore_slots = 2;
/// Returns the regular slots of a node with that much memory.
[[nodiscard]] std::size_t regular_slots_of_node(std::uint64_t memory_bytes);

/// The numbers are positions in the queue.
struct job_admission {
  std::vector<std::size_t> start{}, yield{};
  std::optional<std::chrono::milliseconds> recheck_after{}; ///< When a time slice ends
};
/// `regular_slots` must be at least 2. Call this again after each change of the queue.
[[nodiscard]] job_admission admit_jobs(std::span<const queued_job> queue, std::size_t regular_slots);

} // namespace troupe::policies::cluster
