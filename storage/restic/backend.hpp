#pragma once
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage::restic {

/// The files of one repository. A path is "config" or "TYPE/ID", as in restic's REST protocol.
class backend {
public:
  virtual ~backend() = default;

  /// Returns the IDs of the files of a type, such as "index".
  [[nodiscard]] virtual std::vector<std::string> list(const std::string& type) = 0;
  /// Returns nothing if the file does not exist.
  [[nodiscard]] virtual std::optional<std::string> read(const std::string& path) = 0;
  /// May return before the file is stored. It is stored before the next write begins.
  virtual void write(const std::string& path, std::string content) = 0;
  /// Waits until all files are stored.
  virtual void flush() = 0;
};

} // namespace troupe::storage::restic
