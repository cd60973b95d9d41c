#pragma once
#include "policies/controller_manager/storage_migration/storage_migration.hpp"
#include "policies/framework/queueing/backoff.hpp"

namespace troupe::policies::storage_migration {

/// Decides when one migration takes its next step, and how many objects that step lists.
class migration_pace {
public:
  [[nodiscard]] bool is_due(queueing::instant now) const { return retry_at_ <= now; }
  [[nodiscard]] bool is_retry() const { return backoff_.failures() > 0; }
  [[nodiscard]] std::size_t page_size() const { return page_size_; }

  void page_rewritten(std::size_t objects, std::size_t bytes) { page_size_ = next_page_size(objects, bytes); }
  void step_succeeded() { backoff_.reset(); }
  void step_failed(queueing::instant now) {
    // The page may have been too large, and a retry should not rewrite the objects before the failing one each time.
    page_size_ = 1;
    retry_at_ = now + backoff_.next();
  }
  /// The backoff of a deleted migration must not delay the next one.
  void migration_deleted() { retry_at_ = {}; }

private:
  std::size_t page_size_ = 8;
  queueing::instant retry_at_{};
  queueing::backoff backoff_{std::chrono::milliseconds(250), std::chrono::seconds(32)};
};

} // namespace troupe::policies::storage_migration
