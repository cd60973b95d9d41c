#pragma once
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

/// The directories of a node's store members: "store", "store-1" and so on. Errors are thrown as `command_error`.
namespace troupe::actors::cluster {

/// Returns the members' directories, with "store" last. An empty one, such as a new mount point, is left out.
[[nodiscard]] std::vector<std::filesystem::path> stores_in(const std::filesystem::path& data_dir);
/// Moves them to another directory, which is created if necessary. A mount point stays, and its files are copied.
void move_stores(const std::filesystem::path& from, const std::filesystem::path& to);
/// Moves them to "replaced-<time>" in the data directory and returns that path, or nothing if there are none.
std::string set_stores_aside(const std::filesystem::path& data_dir, std::int64_t now_seconds);
/// Does the same on a node that no longer has the store. If it gets the store back, it must start empty, because the
/// cluster may have been restored from a backup in the meantime.
void set_released_stores_aside(const std::filesystem::path& data_dir);

} // namespace troupe::actors::cluster
