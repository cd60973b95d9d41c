#pragma once
#include "policies/cluster/upgrade.hpp"
#include <filesystem>

namespace troupe::actors::cluster {

/// The version and formats of this binary, without a checksum.
[[nodiscard]] policies::upgrade::build own_build();

/// The versions that an installation can hold. The last two are beside the first, with a suffix.
enum class slot : std::uint8_t { current, next, previous };

/// The files that an upgrade replaces: either one binary, or the directory of a tarball. All methods block, and throw a
/// `command_error` on failure.
class installation {
public:
  explicit installation(const std::filesystem::path& binary);

  [[nodiscard]] bool is_tarball() const noexcept { return tarball_; }
  /// Returns an error if this installation cannot be replaced.
  [[nodiscard]] error_or<> check_replaceable() const;
  [[nodiscard]] std::filesystem::path binary(slot s) const;
  /// Returns an empty string if the slot is empty.
  [[nodiscard]] std::string checksum(slot s) const;
  /// Runs the binary in the slot to learn its version and formats.
  [[nodiscard]] policies::upgrade::build probe(slot s) const;

  /// Appends to the upload of a file of `size` bytes. Offset 0 starts a new upload.
  void receive(std::uint64_t offset, std::uint64_t size, std::string_view bytes) const;
  /// Verifies the upload and moves it to `slot::next`, unless that already has this checksum.
  void stage(const std::string& sha256) const;
  /// Removes the upload and `slot::next`.
  void discard() const;
  /// Atomically makes the content of the slot current. After a rollback there is no previous version, so that running
  /// the rollback again cannot undo it.
  void activate(slot s) const;

private:
  [[nodiscard]] std::filesystem::path path(slot s) const;
  [[nodiscard]] std::filesystem::path upload() const { return root_.string() + ".upload"; }
  void unpack(const std::string& sha256) const;

  std::filesystem::path root_;
  bool tarball_;
};

/// Returns the SHA-256 of a file in hexadecimal, or an empty string if the file cannot be read.
[[nodiscard]] std::string file_checksum(const std::filesystem::path& file);

} // namespace troupe::actors::cluster
