#include "storage/engine/space_reclaimer.hpp"
#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

namespace troupe::storage::engine {

namespace {

/// A compaction that runs out of space closes the database. Its inputs are deleted only after each of its jobs.
bool has_room_to_rewrite(const std::string& directory, double live_bytes) {
  constexpr double from_reserve = 4 << 20, job_bytes_max = 384 << 20;
  std::error_code error;
  const auto disk = std::filesystem::space(directory, error);
  return !error && std::min(live_bytes, job_bytes_max) <= static_cast<double>(disk.available) + from_reserve;
}

} // namespace

space_reclaimer::~space_reclaimer() {
  if (!running_.valid()) return;
  db_.DisableManualCompaction();
  running_.wait();
}

rocksdb::Status space_reclaimer::poll() try {
  if (running_.valid()) {
    if (running_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {};
    if (auto status = running_.get(); !status.ok()) return status;
  }
  if (garbage_ > 0) running_ = std::async(std::launch::async, [this] { return compact_while_due(); });
  return {};
} catch (const std::system_error&) {
  return {}; // The process cannot start a thread now. The next flush tries again.
}

rocksdb::Status space_reclaimer::compact_while_due() {
  constexpr std::uint64_t cheap_bytes = 4 << 20; // A family this small is rewritten for any garbage.
  for (bool first = true;; first = false) {
    rocksdb::TablePropertiesCollection tables;
    if (auto status = db_.GetPropertiesOfAllTables(family_, &tables); !status.ok()) return status;
    std::uint64_t bytes = 0, compressed = 0, values = 0, deletions = 0;
    for (const auto& [name, table] : tables) {
      bytes += table->raw_key_size + table->raw_value_size;
      compressed += table->data_size;
      values += table->num_entries - table->num_deletions;
      deletions += table->num_deletions;
    }
    if (!std::exchange(estimated_, true)) garbage_ += deletions * (bytes / std::max<std::uint64_t>(values, 1));
    const auto threshold = std::max(bytes, cheap_bytes) / (eager_.exchange(false) ? 20 : 3);
    if (garbage_ < threshold && !(first && bytes <= cheap_bytes)) return {};
    const double live_share = 1 - static_cast<double>(garbage_) / static_cast<double>(bytes + 1);
    if (!has_room_to_rewrite(db_.GetName(), live_share * static_cast<double>(compressed))) return {};
    garbage_ = 0;
    rocksdb::CompactRangeOptions options;
    options.exclusive_manual_compaction = false;
    options.allow_write_stall = true;
    if (auto status = db_.CompactRange(options, family_, nullptr, nullptr); !status.ok()) return status;
  }
}

} // namespace troupe::storage::engine
