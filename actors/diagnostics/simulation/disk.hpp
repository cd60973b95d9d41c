#pragma once
#include "actors/store/member/shard_files.hpp"
#include "policies/diagnostics/chaos/chance.hpp"
#include "storage/engine/engine.hpp"
#include <optional>
#include <vector>

namespace troupe::actors::simulation {

/// What is wrong with a disk.
enum class ailment : std::uint8_t {
  none,
  full,         ///< nothing can be written
  failing_sync, ///< what was to be synced may be there, or not
  bit_rot,      ///< what is read is damaged, and the checksums tell
};

/// An engine in memory that knows what a disk would have kept of it. As the interface wants it, it takes no writes
/// after the first that failed.
class disk_engine final : public storage::engine::engine {
public:
  explicit disk_engine(std::size_t families);
  [[nodiscard]] storage::engine::result<std::optional<std::string>> find(storage::engine::family where,
                                                                         std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<storage::engine::cursor>
  scan(storage::engine::family where, const storage::engine::scan_options& o) const override;
  [[nodiscard]] std::shared_ptr<const storage::engine::view> snapshot() const override { return seen_->snapshot(); }
  [[nodiscard]] storage::engine::result<void> write(const storage::engine::batch& changes,
                                                    storage::engine::durability wanted) override;
  [[nodiscard]] storage::engine::result<void> flush(bool wait) override;
  [[nodiscard]] std::uint64_t sequence() const override { return seen_->sequence(); }
  [[nodiscard]] std::uint64_t flushed_sequence() const override { return flushed_; }
  [[nodiscard]] std::uint64_t size_bytes() const override { return seen_->size_bytes(); }
  [[nodiscard]] storage::engine::result<void> verify() const override { return {}; }

  /// Writes that a crash may take.
  [[nodiscard]] std::size_t at_risk() const noexcept { return undo_.size() + (unseen_ ? 1 : 0); }
  /// What is found after a crash that kept the first so many of the writes at risk.
  [[nodiscard]] std::shared_ptr<disk_engine> after_crash(std::size_t kept) const;
  /// A disk that says that it has synced, and has not.
  void lie() noexcept { lies_ = true; }
  void ail(ailment a) noexcept { ails_ = a; }

private:
  /// What makes of the state after those changes the one that is there now.
  [[nodiscard]] storage::engine::batch undo_of(const storage::engine::batch& changes) const;
  std::size_t families_;
  std::unique_ptr<storage::engine::engine> seen_;
  std::vector<storage::engine::batch> undo_; ///< takes back each write at risk
  std::optional<storage::engine::batch> unseen_; ///< the write whose sync failed, after all others
  std::uint64_t flushed_ = 0;
  bool lies_ = false, closed_ = false;
  ailment ails_ = ailment::none;
};

/// The disk of one member of the store. The files in use change with each crash.
class member_disk {
public:
  /// `lies`: to prove that the checks notice.
  member_disk(const store::store_config& config, bool lies);
  /// Returns a disk with these contents, or null if they do not fit together.
  [[nodiscard]] static std::unique_ptr<member_disk> with(std::shared_ptr<disk_engine> log,
                                                         std::shared_ptr<disk_engine> state);
  /// Returns null at a moment when no simple copy would be usable, such as during the installation of a snapshot.
  [[nodiscard]] std::unique_ptr<member_disk> copy() const;
  [[nodiscard]] const std::shared_ptr<store::shard_files>& files() const noexcept { return files_; }
  /// The process has ended; with `power`, the host has, too, and what the log had not synced is gone in part. Why the
  /// disk can't be used any more, or nothing.
  [[nodiscard]] std::string crash(bool power, policies::chaos::chance& c);
  /// From now on; the process that uses it will not live long. A new process begins with the same ailment.
  void ail(ailment a);
  [[nodiscard]] ailment ails() const noexcept { return ails_; }

private:
  member_disk() = default;
  [[nodiscard]] std::string open();
  bool install(std::shared_ptr<storage::engine::engine> received);
  [[nodiscard]] std::string reopen_log(std::unique_ptr<storage::mvcc::state> state);
  ailment ails_ = ailment::none;
  std::shared_ptr<disk_engine> log_, state_;
  std::shared_ptr<store::shard_files> files_;
};

} // namespace troupe::actors::simulation
