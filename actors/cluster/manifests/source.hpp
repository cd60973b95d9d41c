#pragma once
#include "policies/cluster/manifest_objects.hpp"
#include <memory>

namespace troupe::actors::cluster {

/// The files that a host keeps applied.
class manifest_source {
public:
  virtual ~manifest_source() = default;
  /// This is the only call that must not block.
  [[nodiscard]] virtual bool exists() const = 0;
  /// Returns a value that changes whenever a file does.
  [[nodiscard]] virtual std::string version() const = 0;
  /// Returns the files in the order of their names.
  [[nodiscard]] virtual std::vector<policies::cluster::manifest_file> read() const = 0;
};

/// The manifests in a directory and its subdirectories.
[[nodiscard]] std::shared_ptr<manifest_source> manifest_directory(std::string path);

} // namespace troupe::actors::cluster
