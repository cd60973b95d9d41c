#pragma once
#include "policies/framework/command_error.hpp"
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

namespace troupe::actors::backup {

/// A write failed because the destination has no room.
class destination_full : public command_error {
public:
  using command_error::command_error;
};

/// The destination responds, but a file has a bad sector, is archived, or was rejected by restic.
class unreadable_backup : public command_error {
public:
  using command_error::command_error;
};

/// A directory or a bucket. Names are relative paths. All calls block, and throw a `std::runtime_error`.
class object_store {
public:
  /// restic's largest files have about a quarter of this size.
  static constexpr std::size_t object_bytes_max = std::size_t{64} << 20;

  virtual ~object_store() = default;
  /// The prefix of restic's option --repo, with a final slash.
  [[nodiscard]] virtual std::string location() const = 0;
  /// Returns the names and sizes of all objects below a folder, which ends with a slash.
  [[nodiscard]] virtual std::map<std::string, std::uint64_t> list(const std::string& folder) = 0;
  /// Returns nothing if the object does not exist. A length of 0 means the rest.
  [[nodiscard]] virtual std::optional<std::string> read(const std::string& name, std::uint64_t offset,
                                                        std::uint64_t length) = 0;
  /// Is atomic and durable.
  virtual void write(const std::string& name, std::string_view content) = 0;
  virtual void remove(const std::string& name) = 0;
};

/// `folder` ends with a slash.
[[nodiscard]] std::shared_ptr<object_store> subfolder(std::shared_ptr<object_store> parent, std::string folder);

} // namespace troupe::actors::backup
