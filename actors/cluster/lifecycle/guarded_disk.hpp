#pragma once
#include "actors/cluster/lifecycle/saved_files.hpp"
#include <functional>
#include <map>
#include <memory>
#include <mutex>

namespace troupe::actors::cluster {

/// Keeps the identity and the keys of a running node in memory. Reads come from there, so damage cannot spread. Any
/// change that does not pass through this disk is damage. It is thread-safe if the underlying disk is.
class guarded_disk final : public net::certificates::disk {
public:
  using outcome = net::certificates::result<void>;
  explicit guarded_disk(net::certificates::disk& underlying) : disk_(&underlying) {}

  /// Loads the files, and guards them until the result is destroyed or `release` is called. Throws a `command_error`.
  [[nodiscard]] std::shared_ptr<void> guard(const path& data_dir);
  void release();
  /// Rewrites damaged files. Without `scrub`, it reads only those whose stamp has changed. Throws a `command_error`.
  void repair(bool scrub, const std::function<void(const file_damage&)>& repaired);
  /// Increases whenever the node changes a guarded file. It is 0 until the first call of `guard`.
  [[nodiscard]] std::uint64_t revision();

  bool exists(const path& file) override;
  net::certificates::result<std::string> load(const path& file) override;
  std::optional<std::int64_t> stamp(const path& file) override { return disk_->stamp(file); }
  net::certificates::result<std::vector<std::string>> list(const path& directory) override {
    return disk_->list(directory);
  }
  outcome save_private(const path& file, std::string_view content) override;
  outcome save_public(const path& file, std::string_view content) override;
  outcome remove(const path& file) override;
  outcome create_directory(const path& directory) override { return disk_->create_directory(directory); }

private:
  struct entry {
    std::string name;
    std::optional<std::string> content{}; ///< Unset if the node does not have this file
    std::optional<std::int64_t> verified_at{};
  };
  using entries = std::map<path, entry>;

  [[nodiscard]] std::optional<std::string> remembered(const path& file);
  /// The caller holds the mutex.
  outcome remember(const path& file, std::optional<std::string_view> content, outcome written);

  net::certificates::disk* disk_;
  std::mutex mutex_;
  path data_dir_;
  std::weak_ptr<entries> entries_;
  std::uint64_t revision_ = 0;
};

} // namespace troupe::actors::cluster
