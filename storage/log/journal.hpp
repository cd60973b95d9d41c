#pragma once
#include "storage/log/frames.hpp"
#include "storage/log/journal_file.hpp"
#include "storage/log/journal_index.hpp"
#include "storage/log/log.hpp"
#include <functional>
#include <map>
#include <mutex>

namespace troupe::storage::log {

inline constexpr std::uint64_t journal_file_bytes = 16 << 20;

using chance_source = std::function<std::uint32_t()>;

/// The log in files of its own, to which it only appends (docs/reference/formats/storage.md). What RocksDB would do
/// besides is of no use to a log: keep each entry in memory, write it again in a table, merge tables.
class journal final : public raft_log {
public:
  journal(std::string path, chance_source chance, std::uint64_t file_bytes, std::string watermark_file)
      : path_(std::move(path)), chance_(std::move(chance)), file_bytes_(file_bytes),
        watermark_(std::move(watermark_file)) {}
  [[nodiscard]] engine::result<void> load();

  raft::log_index first_index() const override;
  raft::log_index last_index() const override;
  tl::expected<raft::term_number, raft::log_errc> term(raft::log_index index) const override;
  tl::expected<raft::entries, raft::log_errc> read(raft::log_index low, raft::log_index high,
                                                   std::size_t max_bytes) const override;
  raft::snapshot_meta snapshot() const override;

  engine::result<void> write(std::span<const record> records) override;
  engine::result<void> compact(const raft::snapshot_meta& upto, raft::log_index keep_from) override;
  raft::hard_state hard() const override;
  bool fresh() const override;
  std::uint64_t memory_bytes() const override;
  std::vector<engine::live_file> live_files() const override;

private:
  using file_ptr = std::shared_ptr<journal_file>;
  void add_file(std::uint32_t number, file_ptr file, std::string_view content);
  void add(const record& r);
  void add(change c, std::string_view entry = {}, std::string_view tail = {});
  [[nodiscard]] engine::result<void> append(bool sync);
  [[nodiscard]] engine::result<void> write_frame(bool sync);
  [[nodiscard]] engine::result<void> begin_file(std::size_t room);
  [[nodiscard]] engine::result<void> remove_unneeded();

  [[nodiscard]] engine::result<void> load_file(std::uint32_t number, bool newest);
  [[nodiscard]] engine::result<void> check() const;
  [[nodiscard]] std::string name_of(std::uint32_t number) const;

  const std::string path_;
  const chance_source chance_;
  const std::uint64_t file_bytes_;

  // Of the writing thread.
  watermark watermark_;
  frame_writer frame_;
  std::vector<change> changes_; ///< of the frame that is being written
  std::uint32_t number_ = 0;    ///< of the newest file; 0: there is none
  std::uint32_t salt_ = 0;
  std::uint64_t end_ = 0, synced_ = 0; ///< in the newest file
  bool failed_ = false;

  mutable std::mutex mutex_; ///< guards what follows, which only the writing thread changes
  std::map<std::uint32_t, file_ptr> files_;
  std::map<std::uint32_t, engine::live_file> contents_; ///< What each file must contain
  journal_index index_;
};

/// Opens the journal in a directory, or begins one. Refuses damage, but drops a write that a crash has cut. No client
/// may be able to guess what comes from `chance`.
[[nodiscard]] engine::result<std::unique_ptr<raft_log>> open_journal(const std::string& path, chance_source chance,
                                                                     std::uint64_t file_bytes = journal_file_bytes,
                                                                     std::string watermark_file = {});
/// Brings everything that `from` holds into `to`, which is fresh, durably.
[[nodiscard]] engine::result<void> copy(const raft_log& from, raft_log& to);

} // namespace troupe::storage::log
