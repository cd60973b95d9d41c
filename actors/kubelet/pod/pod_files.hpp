#pragma once
#include "actors/framework/base/error.hpp"
#include "actors/kubelet/disk.hpp"
#include <string>
#include <type_traits>

/// The file work behind the disk actor. All functions block. They throw std::runtime_error with a text for the user.
namespace troupe::actors::kubelet {

/// Returns the result of `work`, or the message of its exception as an error.
template <class Work, class Result = std::invoke_result_t<Work>> caf::result<Result> respond_with(Work work) {
  try {
    if constexpr (!std::is_void_v<Result>) {
      return work();
    } else {
      work();
      return caf::unit;
    }
  } catch (const std::exception& e) {
    return make_error(errc::runtime_failed, e.what());
  }
}

/// Makes the volume, or brings its content up to date.
void make_volume(const volume_order& order, std::int64_t group, api::time_point now);
/// Replaces the files of a content volume by the steps of policies/kubelet/volumes/atomic_layout.
void write_content(const std::string& root, const policies::node::volume_files& files, std::int64_t group,
                   api::time_point now);
/// Creates a mount point in a content volume that survives the updates of its files. It must not run during one.
void create_content_mount_point(const std::string& root, const std::string& path, bool is_directory);

struct content_mount_point {
  std::string root, path;
  bool is_directory = false;
};
struct mount_resolution {
  resolved_mounts mounts;
  std::vector<content_mount_point> nested; ///< The caller must create these.
};
/// Resolves the sub paths of a container's mounts, making directories that are missing. Where the process may mount, a
/// sub path is pinned by a bind mount below `pins`, so that a container cannot swap it for a link afterwards.
[[nodiscard]] mount_resolution resolve_mounts(const std::vector<policies::node::planned_mount>& mounts,
                                             const std::string& pins);
/// A tmpfs of at most `size_limit` bytes (0: half of the memory) at an existing directory; nothing if one is there. The
/// kernel does not swap it out, where it can be told so. `root` has the mount options for the root's mode and group.
void mount_tmpfs(const std::string& path, std::int64_t size_limit, const std::string& root = "mode=0777");
/// Creates the target. Does nothing if it already shows the source.
void bind_directory(const std::string& source, const std::string& target);
/// A file system of huge pages of that size ("2Mi") at an existing directory, likewise.
void mount_huge_pages(const std::string& path, const std::string& page_size, std::int64_t size_limit);
/// Bytes that the files below a directory take on the disk. Stops when it has found more than `enough`; does not cross
/// into mounts and counts a file with several names once.
[[nodiscard]] std::int64_t disk_use(const std::string& directory, std::int64_t enough, bool counts_inodes = false);
/// Where the container of a process writes what it changes of its image; empty: not known.
[[nodiscard]] std::string writable_layer(std::uint32_t process);
/// Reads files in volumes; links lead nowhere but into the same volume.
[[nodiscard]] policies::node::env_file_texts read_env_files(const env_file_places& places);
/// Writes a small file with its parents, by rename unless it is there already: containers may have bound it.
void write_file(const std::string& path, const std::string& bytes, std::uint32_t mode);

} // namespace troupe::actors::kubelet
