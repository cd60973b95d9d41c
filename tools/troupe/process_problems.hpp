#pragma once
#include "actors/framework/health/problem_kind.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <filesystem>
#include <optional>

/// The health problems that the main thread of a node finds.
namespace troupe::tools {

inline constexpr actors::health::problem_kind disk_reserve_missing{
    "DiskReserveMissing", "Make the store's directory writable. Without the reserve, a full disk stops the store."};

/// The grace period covers the renames that install a snapshot.
inline constexpr actors::health::problem_kind state_lost{
    "StateLost",
    "If other nodes have the store, join this node again. Otherwise, run 'troupe store snapshot save FILE --kubeconfig "
    "FILE' before you stop it, and restore that snapshot. Do not put back a copy of the store.",
    std::chrono::seconds(1)};

void report_disk_level(const actors::health::reporter& problems, storage::engine::disk_level level);

/// Call this regularly with what keeps the node from applying its placement and its new keys. Each may be empty.
void report_obstacles(const actors::health::reporter& problems, const std::string& placement, const std::string& keys);

/// Reports a roster.json that is lost or damaged while the node runs.
class roster_check {
public:
  explicit roster_check(const std::string& data_dir) : file_(data_dir + "/roster.json") {}

  /// Call this regularly. An intact file is read again only after it has changed.
  [[nodiscard]] bool passes(const actors::health::reporter& problems);

private:
  std::string file_;
  std::optional<std::filesystem::file_time_type> intact_at_;
};

} // namespace troupe::tools
