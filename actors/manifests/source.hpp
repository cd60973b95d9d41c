#pragma once
#include "policies/manifests/manifest_objects.hpp"
#include "policies/text/error.hpp"
#include <memory>

namespace troupe::actors::manifests {

/// The files that a host keeps applied.
class manifest_source {
public:
  virtual ~manifest_source() = default;
  /// This is the only call that must not block.
  [[nodiscard]] virtual bool exists() const = 0;
  /// Returns a value that changes whenever a file does.
  [[nodiscard]] virtual std::string version() const = 0;
  /// Returns the files in the order of their names.
  [[nodiscard]] virtual std::vector<policies::manifests::manifest_file> read() const = 0;
  /// The entries that `read` leaves out, with the reasons.
  [[nodiscard]] virtual std::vector<policies::manifests::manifest_error> skipped() const { return {}; }
  /// The saved entries of a `manifest_inventory`. They reveal the edits that were made while the node was stopped.
  [[nodiscard]] virtual api::json::array load_inventory() const { return {}; }
  [[nodiscard]] virtual error_or<> save_inventory(const api::json::array& /*entries*/) const { return {}; }
};

/// The manifests in a directory and its subdirectories.
[[nodiscard]] std::shared_ptr<manifest_source> manifest_directory(std::string path);

/// Blocks, but reads no file.
[[nodiscard]] bool has_manifests(const std::string& path);

} // namespace troupe::actors::manifests
