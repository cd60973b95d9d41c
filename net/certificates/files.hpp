#pragma once
#include "net/certificates/certificate.hpp"
#include "net/certificates/key.hpp"
#include "storage/files/batch.hpp"
#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

namespace troupe::net::certificates {

/// The small files of a node, such as its keys. The simulation has an implementation in memory. Every change is atomic,
/// and survives a power failure once the call has returned.
class disk {
public:
  using path = std::filesystem::path;
  using new_file = storage::files::new_file;
  static constexpr mode_t private_mode = 0600, public_mode = 0644;
  virtual ~disk() = default;

  /// A file counts as existing unless it is known to be absent, so that `load` reports why it is unreadable.
  [[nodiscard]] virtual bool exists(const path& file) = 0;
  [[nodiscard]] virtual error_or<std::string> load(const path& file) = 0;
  /// Returns a number that changes whenever the file does, or nothing if the file is not accessible.
  [[nodiscard]] virtual std::optional<std::int64_t> stamp(const path& file) = 0;
  /// Returns the names of the entries.
  [[nodiscard]] virtual error_or<std::vector<std::string>> list(const path& directory) = 0;

  [[nodiscard]] virtual error_or<> save_private(const path& file, std::string_view content) = 0;
  [[nodiscard]] virtual error_or<> save_public(const path& file, std::string_view content) = 0;
  /// Needs fewer flushes than a call for each file. After a failure, any of the files can still be old, but the last
  /// one is new only if all of them are.
  [[nodiscard]] virtual error_or<> save_all(const std::vector<new_file>& files);
  /// A missing file is not an error.
  [[nodiscard]] virtual error_or<> remove(const path& file) = 0;
  /// Creates the directory if necessary, and lets all users read it.
  [[nodiscard]] virtual error_or<> create_directory(const path& directory) = 0;
};

/// Returns this machine's file system. It is thread-safe.
[[nodiscard]] disk& local_disk();

/// These replace a file atomically and durably, with mode 0600 and 0644 respectively.
[[nodiscard]] error_or<> save_private(const std::filesystem::path& file, std::string_view text);
[[nodiscard]] error_or<> save_public(const std::filesystem::path& file, std::string_view text);
/// At most 8 MiB.
[[nodiscard]] error_or<std::string> load(const std::filesystem::path& file);

/// `<stem>.crt` and `<stem>.key` in `folder`.
[[nodiscard]] error_or<> save(const credential& what, const std::filesystem::path& folder, const std::string& stem,
                              disk& files = local_disk());
/// The same for a pair that is in use: after a crash in the middle `load_credential` gives the old or the new pair.
[[nodiscard]] error_or<> replace(const credential& what, const std::filesystem::path& folder, const std::string& stem,
                                 disk& files = local_disk());
/// Completes a `replace` that was cut off.
[[nodiscard]] error_or<credential> load_credential(const std::filesystem::path& folder, const std::string& stem,
                                                   disk& files = local_disk());

} // namespace troupe::net::certificates
