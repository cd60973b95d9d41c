#include "tools/troupe/process_problems.hpp"
#include "actors/cluster/link/transport.hpp"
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

bool roster_check::passes(const actors::health::reporter& problems) {
  std::error_code error;
  const auto modified = std::filesystem::last_write_time(file_, error);
  if (!error && modified == intact_at_) return true;
  const auto nodes = actors::link::load_nodes(file_);
  if (!error && nodes) {
    intact_at_ = modified;
    problems.clear("RosterUnreadable");
    return true;
  }
  intact_at_.reset();
  problems.raise({"RosterUnreadable",
                  {},
                  "cannot read " + (nodes ? file_ + ": " + error.message() : nodes.error()),
                  "The node cannot restart without this file. Copy it from another node. If this is the cluster's "
                  "only node, stop it and run 'troupe store recover --yes'."});
  return false;
}

} // namespace troupe::tools
