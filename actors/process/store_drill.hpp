#pragma once
#include "policies/framework/command_error.hpp"
#include "storage/backup/reader.hpp"
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::actors::cluster {

inline constexpr std::string_view drill_directory_name = "backup-drill";

struct drilled_store {
  std::uint64_t keys = 0;
  std::string volume_key{}; ///< The key of volume backups, or empty if the backup has none
};

/// The drill failed because of the backup's content, and not because of this host or the download.
class unrestorable_backup : public command_error {
public:
  using command_error::command_error;
};

/// Restores a cluster backup into a temporary directory below `data_dir`, and reads every key back. It blocks, and
/// throws a `command_error`, also if another drill is running or less than `free_bytes_min` would stay free.
[[nodiscard]] drilled_store drill_store(storage::backup::reader::source from, const std::string& data_dir,
                                        std::uintmax_t free_bytes_min);

/// Deletes the files of a drill that no longer runs, and logs any failure.
void remove_drill_directory(const std::string& data_dir);

} // namespace troupe::actors::cluster
