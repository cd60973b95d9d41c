#pragma once
#include "policies/api/json.hpp"
#include "storage/restic/scratch_table.hpp"
#include <map>
#include <sys/stat.h>
#include <vector>

namespace troupe::storage::restic {

/// An entry of a directory. Sockets cannot be represented.
struct node {
  std::string name{};
  /// A change time of zero means that the timestamps might not reveal the next change of the content.
  struct stat status{};
  std::string link_target{};
  std::map<std::string, std::string> attributes{};
  std::vector<chunk> content{};
  blob_id subtree{};
};

/// Compares the size and the timestamps. A process can set a file's modification time, but not its change time.
[[nodiscard]] bool is_same_version(const struct stat& first, const struct stat& second);

/// Returns the element of a tree. It has no access time and no user names, so that it changes only with the entry.
[[nodiscard]] std::string to_json(const node& entry);
/// Reads only the type, inode, size, timestamps and blobs. The sizes of the chunks are zero.
[[nodiscard]] node summary_from_json(const api::json::object& element);

/// A compact form for a `scratch_table`, without the subtree.
void put_node(std::string& record, const node& entry);
[[nodiscard]] node take_node(record_reader& record);

/// RFC 3339 in UTC, for the years 0 to 9999.
[[nodiscard]] std::string format_timestamp(const timespec& time);
/// Returns zero for invalid text.
[[nodiscard]] timespec parse_timestamp(std::string_view text);

} // namespace troupe::storage::restic
