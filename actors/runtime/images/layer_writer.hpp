#pragma once
#include "actors/runtime/images/layer_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <string>

struct archive;
struct archive_entry;

namespace troupe::actors::runtime {

/// Writes the entries of a layer archive into an empty directory, in the form of an overlay lower directory.
/// Symbolic links resolve as if that directory were the root, so no entry can write outside of it.
class layer_writer {
public:
  explicit layer_writer(std::string root);

  /// Writes the entry whose header was just read from the archive.
  [[nodiscard]] error_or<> write(archive* from, archive_entry* entry);
  /// Sets the times of the directories. Call it after the last entry.
  [[nodiscard]] implied_directories finish();

private:
  struct directory {
    net::process::fd handle;
    std::string path; ///< Relative to the root and free of links; ends with '/' unless it is the root.
  };
  [[nodiscard]] error_or<directory> resolve(const std::string& path, bool create);
  [[nodiscard]] error_or<> enter(const std::string& path);
  [[nodiscard]] error_or<> make_room(const std::string& name, bool for_directory);
  [[nodiscard]] error_or<> write_plain(archive* from, archive_entry* entry, const std::string& name);
  [[nodiscard]] error_or<> write_hard_link(const std::string& target, const std::string& name);

  std::string root_;
  directory parent_;                       ///< Contains the current entry.
  std::optional<std::string> parent_name_; ///< The archive's name for `parent_`, while it resolves to it.
  implied_directories implied_;
  std::vector<std::pair<std::string, timespec>> directory_times_;
};

} // namespace troupe::actors::runtime
