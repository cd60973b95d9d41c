#include "storage/log/ailing_log.hpp"
#include <thread>

namespace troupe::storage::log {

namespace {

class ailing_log final : public raft_log {
public:
  ailing_log(std::unique_ptr<raft_log> inner, std::shared_ptr<const ailments> what)
      : inner_(std::move(inner)), what_(std::move(what)) {}

  raft::log_index first_index() const override { return inner_->first_index(); }
  raft::log_index last_index() const override { return inner_->last_index(); }
  tl::expected<raft::term_number, raft::log_errc> term(raft::log_index index) const override {
    return inner_->term(index);
  }
  tl::expected<raft::entries, raft::log_errc> read(raft::log_index low, raft::log_index high,
                                                   std::size_t max_bytes) const override {
    return inner_->read(low, high, max_bytes);
  }
  raft::snapshot_meta snapshot() const override { return inner_->snapshot(); }
  raft::hard_state hard() const override { return inner_->hard(); }
  bool fresh() const override { return inner_->fresh(); }
  std::vector<engine::live_file> live_files() const override { return inner_->live_files(); }

  engine::result<void> write(std::span<const record> records) override {
    // After an error nothing more may be written, as the interface has it.
    if (failed_) return failure();
    if (auto longer = what_->slow_ms.load(std::memory_order_relaxed))
      std::this_thread::sleep_for(std::chrono::milliseconds(longer));
    if (!what_->failing.load(std::memory_order_relaxed)) return inner_->write(records);
    failed_ = true;
    if (inner_->last_index().value % 2 == 0) static_cast<void>(inner_->write(records));
    return failure();
  }
  engine::result<void> compact(const raft::snapshot_meta& upto, raft::log_index keep_from) override {
    if (failed_) return failure();
    return inner_->compact(upto, keep_from);
  }

private:
  static engine::result<void> failure() {
    return engine::failure(engine::error{engine::errc::io, "sync: Input/output error (injected fault)"});
  }
  std::unique_ptr<raft_log> inner_;
  std::shared_ptr<const ailments> what_;
  bool failed_ = false; ///< the writer's
};

} // namespace

std::unique_ptr<raft_log> ailing(std::unique_ptr<raft_log> inner, std::shared_ptr<const ailments> what) {
  return std::make_unique<ailing_log>(std::move(inner), std::move(what));
}

} // namespace troupe::storage::log
