#include "tools/troupe/process_problems.hpp"
#include <spdlog/spdlog.h>

namespace troupe::tools {

void report_disk_level(const actors::health::reporter& problems, storage::engine::disk_level level) {
  if (level == storage::engine::disk_level::ample) {
    spdlog::info("store: disk_has_room");
    return problems.clear("StoreDiskFull");
  }
  const std::string rejected =
      level == storage::engine::disk_level::low ? "large new objects" : "new objects and large updates";
  spdlog::warn("store: disk_full rejects=\"{}\"", rejected);
  problems.raise({"StoreDiskFull",
                  {},
                  "the disk is full, so the store rejects " + rejected + " while this node leads",
                  "Free space on the disk of the data directory."});
}

void report_obstacles(const actors::health::reporter& problems, const std::string& placement, const std::string& keys) {
  const auto report = [&](const char* reason, const std::string& obstacle) {
    if (obstacle.empty()) return problems.clear(reason);
    problems.raise(
        {reason, {}, obstacle, "Check that this node can reach an API server and write to its data directory."},
        std::chrono::minutes(1));
  };
  report("PlacementNotApplied", placement);
  report("KeysNotUpdated", keys);
}

} // namespace troupe::tools
