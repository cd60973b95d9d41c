#pragma once
#include "net/certificates/disk.hpp"
#include "policies/diagnostics/chaos/chance.hpp"
#include <functional>
#include <map>

namespace troupe::actors::simulation {

enum class file_fault : std::uint8_t { deleted, emptied, truncated, corrupted, outdated };

/// The small files of a simulated machine. A directory exists while it has a file.
class memory_disk final : public net::certificates::disk {
public:
  using outcome = net::certificates::result<void>;

  bool exists(const path& file) override;
  net::certificates::result<std::string> load(const path& file) override;
  std::optional<std::int64_t> stamp(const path& file) override;
  net::certificates::result<std::vector<std::string>> list(const path& directory) override;
  outcome save_private(const path& file, std::string_view content) override;
  outcome save_public(const path& file, std::string_view content) override { return save_private(file, content); }
  outcome remove(const path& file) override;
  outcome create_directory(const path&) override { return {}; }

  /// Syncs `count` more changes. The next one calls `failed` and is lost, as are all others until `restore_power`.
  void fail_power_after(std::uint64_t count, std::function<void()> failed);
  /// Also cancels a power failure that has not happened yet.
  void restore_power() {
    changes_left_.reset();
    power_failed_ = nullptr;
  }
  [[nodiscard]] bool has_power() const { return !changes_left_ || power_failed_; }

  /// The file must exist. `outdated` puts back its previous content, if it had any.
  void damage(const path& file, file_fault kind, policies::chaos::chance& random);

private:
  struct entry {
    std::string content, previous;
    std::int64_t stamp = 0;
  };
  outcome begin_change(const path& file);

  std::map<std::string, entry> files_;
  std::int64_t changes_ = 0;
  std::optional<std::uint64_t> changes_left_;
  std::function<void()> power_failed_;
};

} // namespace troupe::actors::simulation
