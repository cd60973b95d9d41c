#include "actors/cluster/process/process_steps.hpp"
#include "actors/cluster/process/resident.hpp"
#include "actors/cluster/process/upgrade_agent.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

class housekeeping final : public lifecycle_step {
public:
  explicit housekeeping(storage::engine::disk_reserve& reserve) : reserve_(&reserve) {}

  task<> run(running_node& node) override {
    constexpr std::uint64_t passes_until_idle = 10, passes_between_releases = 60;
    if (!node.serving) co_return;
    if (const auto level = reserve_->refresh(); level != std::exchange(level_, level))
      report_disk_level(node.problems, level);
    node.problems.set(health::disk_reserve_missing, {}, reserve_->error());
    if (passes_ == passes_until_idle || passes_ % passes_between_releases == 1) release_free_memory();
    ++passes_;
  }

private:
  storage::engine::disk_reserve* reserve_;
  storage::engine::disk_level level_ = storage::engine::disk_level::ample;
  std::uint64_t passes_ = 0;
};

struct upgrade_restart final : lifecycle_step {
  task<> run(running_node& node) override {
    if (upgrade_requested()) node.restart("troupe upgrade");
    co_return;
  }
};

} // namespace

void report_disk_level(const health::reporter& problems, storage::engine::disk_level level) {
  if (level == storage::engine::disk_level::ample) {
    spdlog::info("store: disk_has_room");
    return problems.clear(health::store_disk_full);
  }
  const std::string rejected =
      level == storage::engine::disk_level::low ? "large new objects" : "new objects and large updates";
  spdlog::warn("store: disk_full rejects=\"{}\"", rejected);
  problems.raise(health::store_disk_full, {},
                 "the disk is full, so the store rejects " + rejected + " while this node leads");
}

void add_process_steps(std::vector<named_step>& steps, storage::engine::disk_reserve& reserve) {
  // It comes first, so that it also runs on a damaged node.
  steps.insert(steps.begin(), named_step{"housekeeping", std::make_unique<housekeeping>(reserve)});
  steps.push_back({"upgrade", std::make_unique<upgrade_restart>()});
}

} // namespace troupe::actors::cluster
