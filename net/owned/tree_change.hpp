#pragma once
#include "net/process/fd.hpp"
#include <array>
#include <cstdint>
#include <ctime>
#include <map>
#include <string>
#include <string_view>
#include <sys/stat.h>
#include <vector>

/// What `tree_reader` and `tree_writer` share. These functions and both classes throw `std::runtime_error`.
namespace troupe::net::owned {

/// The first half of a SHA-256 digest.
using tree_digest = std::array<char, 16>;
using extended_attributes = std::map<std::string, std::string>;

/// One step of a depth-first pass over a tree, in the order of names. Entries that a pass omits are deleted.
struct tree_change {
  /// Nodes exchange these values.
  enum class kind : std::uint8_t {
    none,      ///< The reader compared some data and found no change.
    enter,     ///< Opens a directory. The root has no name.
    leave,     ///< Closes it and sets its metadata.
    keep,      ///< The entry is as in the previous pass.
    create,    ///< Opens a new file of `size` bytes.
    patch,     ///< Opens the file of the previous pass and resizes it.
    write,     ///< Writes `data` at `offset`.
    hole,      ///< Deallocates `size` bytes at `offset`.
    close,     ///< Closes the file and sets its metadata.
    special,   ///< A symbolic link to `data`, a FIFO, a socket or a device
    hard_link, ///< `data` is the path of an earlier entry.
  };
  kind type{};
  std::string name{}, data{};
  std::int64_t offset{}, size{}, mode{}, user{}, group{}, device{}, seconds{}, nanoseconds{};
  tree_digest digest{};
  extended_attributes attributes{};
};

/// Each level of a tree keeps a descriptor open.
inline constexpr std::size_t tree_depth_max = 256;

void encode_change(std::string& out, const tree_change& change);
/// Removes the first change from `bytes`.
[[nodiscard]] tree_change decode_change(std::string_view& bytes);

[[nodiscard]] tree_digest tree_digest_of(std::string_view bytes);
/// Throws the text of errno unless `success` is true.
void require_call(bool success, std::string_view operation, std::string_view path);

/// A file of any type, opened with O_PATH so that opening it has no side effect.
struct tree_entry {
  net::process::fd handle{};
  std::string path{};

  [[nodiscard]] struct stat status() const;
  /// Opens the same inode for I/O.
  [[nodiscard]] net::process::fd reopen(int flags) const;
  /// Whether the path still names this inode.
  [[nodiscard]] bool is_in_place() const;
  [[nodiscard]] std::string link_target() const;
  /// Returns whether each later change will also change the timestamps in `before`. A regular file must be open for
  /// reading, and is written to the disk. `now` is the time of the clock that stamps the files.
  [[nodiscard]] bool settle(const struct stat& before, std::time_t now) const;
  /// Makes `target` share the blocks of this open file. Returns false if the file system cannot.
  [[nodiscard]] bool reflink_to(int target) const;
  /// Omits the SELinux label, which belongs to the host.
  [[nodiscard]] extended_attributes attributes() const;
  /// The names in a directory, in descending order. Their memory is subtracted from `bytes_left`.
  [[nodiscard]] std::vector<std::string> names(std::int64_t& bytes_left) const;
  /// Has no handle if the name does not exist. Follows no link, and fails at a mount point.
  [[nodiscard]] tree_entry child(const std::string& name) const;
};
[[nodiscard]] tree_entry open_tree(const std::string& path);
/// Returns less than `size` bytes only at the end of the file.
[[nodiscard]] std::string read_range(int descriptor, std::int64_t offset, std::int64_t size, std::string_view path);

/// The default memory limit for each table of a pass: the names in its open directories, the hard links and the index.
inline constexpr std::size_t tree_table_bytes_max = 128 << 20;

} // namespace troupe::net::owned
