#pragma once
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/offline/state_disk.hpp"
#include "policies/kubelet/offline/state_file.hpp"

namespace troupe::actors::kubelet {

/// Keeps the offline state file equal to a set of tables. It appends the differences, and rewrites the file when that
/// has doubled in size. All calls block.
class state_log {
public:
  using tables = policies::offline::tables;

  state_log() = default;
  state_log(std::shared_ptr<state_disk> disk, std::string owner) : disk_(std::move(disk)), owner_(std::move(owner)) {}

  /// Returns the saved objects of `types`. A file that cannot be used is reported, and the next write replaces it.
  [[nodiscard]] tables load(const std::vector<api::group_resource>& types, const health::reporter& problems);
  /// After a failure, removes the file if it is outdated, because it could start pods that were deleted.
  [[nodiscard]] state_disk::outcome save(tables state);
  /// Makes the next `save` rewrite the file.
  void request_rewrite() { appendable_ = false; }

  [[nodiscard]] bool has_obsolete_secret() const { return obsolete_secret_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
  std::shared_ptr<state_disk> disk_;
  std::string owner_;
  tables written_;
  std::size_t bytes_ = 0, bytes_after_rewrite_ = 0;
  bool appendable_ = false, obsolete_secret_ = false;
};

} // namespace troupe::actors::kubelet
