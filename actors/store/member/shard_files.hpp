#pragma once
#include "actors/store/interface/view.hpp"
#include "actors/store/member/config.hpp"
#include "policies/store/interface/repair.hpp"
#include "storage/engine/directory.hpp"
#include "storage/engine/disk_reserve.hpp"
#include "storage/log/log.hpp"
#include "storage/mvcc/state.hpp"
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>

namespace troupe::actors::store {

/// What a shard has on disk. The log is read by the shard and written by its writer; the state is the shard's alone.
struct shard_files {
  std::unique_ptr<storage::engine::directory> directory; ///< null in memory; outlives the rest
  std::unique_ptr<storage::log::raft_log> log;
  std::unique_ptr<storage::mvcc::state> state;

  // Who reads the state beside its member, which may be made again meanwhile.
  std::shared_ptr<int> hashing = std::make_shared<int>(); ///< shared with each checksum and snapshot under way
  std::shared_ptr<viewing> looking = std::make_shared<viewing>();

  std::uint32_t shard = 0;
  policies::cluster::replica_identity identity{};
  std::shared_ptr<sync_board> syncs; ///< null: nobody counts
  /// The simulation replaces this, because its hosts share one process.
  std::function<storage::engine::disk_level()> disk_level = storage::engine::current_disk_level;
  std::function<std::uint64_t()> free_disk_bytes = storage::engine::free_disk_bytes;
  /// Writes to the log and counts how long it took if there was something to sync. `now` is a clock that never jumps.
  [[nodiscard]] storage::engine::result<void> write_log(std::span<const storage::log::record> records,
                                                        const std::function<std::chrono::nanoseconds()>& now);

  /// A write to the log has failed. What it holds now only a new process can tell: nothing more may be done with it.
  [[nodiscard]] bool log_failed() const noexcept { return log_failed_; }
  /// The error of the first write that failed. Requires `log_failed()`.
  [[nodiscard]] const std::string& log_error() const noexcept { return log_error_; }

  /// A state that has arrived from a leader and waits beside ours; null if there is none. In memory: the state itself.
  std::shared_ptr<storage::engine::engine> incoming;
  std::atomic<int> incoming_pieces = 0; ///< Pieces of that state in the receiver's mailbox

  /// An empty place for the state of a leader; drops what was there. Refused once a write to the log has failed: the
  /// log may begin behind what was there.
  [[nodiscard]] storage::engine::result<std::shared_ptr<storage::engine::engine>> make_incoming(const store_config& c);
  /// All of it is on disk, as of that log entry: from now on a restart finds it.
  [[nodiscard]] storage::engine::result<void> complete_incoming(const store_config& c, std::uint64_t index);
  /// Puts it in the place of `state`, which nobody may be reading. Call it when the log begins behind it.
  [[nodiscard]] storage::engine::result<void> install_incoming(const store_config& c);

  /// A shard that is restarted gets a new writer while the old one may still be at work: `take_over` waits for that
  /// and makes the old one's later jobs void.
  [[nodiscard]] std::uint64_t take_over();
  /// Does a writer's job, unless another writer has taken over.
  template <class Job> bool write_as(std::uint64_t writer, Job job) {
    std::lock_guard guard(mutex_);
    if (writer == writer_) job();
    return writer == writer_;
  }

  // Any thread may call these three.
  [[nodiscard]] storage::engine::result<std::vector<storage::engine::live_file>> live_files() const;
  /// Records that the member could not start again from these files. An earlier description is kept, unless it
  /// equals `outdated`.
  void note_damage(std::string description, std::string_view outdated = "");
  [[nodiscard]] std::string damage() const;

private:
  mutable std::mutex inspection_; ///< Guards `damage_` and the replacement of `state`.
  std::string damage_;
  std::atomic<bool> log_failed_ = false;
  std::string log_error_;  ///< Written once, before `log_failed_` is set
  std::uint64_t made_ = 0; ///< incoming states of a forgetful shard, each in a place of its own
  std::mutex mutex_;
  std::uint64_t writer_ = 0;
};

/// Opens or creates a shard's directory; blocks. Refuses whatever is damaged, foreign, locked or too new, and a log
/// and state that do not fit together.
[[nodiscard]] storage::engine::result<std::shared_ptr<shard_files>> open_shard(const store_config& config);

} // namespace troupe::actors::store
