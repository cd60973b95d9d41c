#include "actors/runtime/embedded/log_rotation.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/runtime/log_rotation.hpp"
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

/// Does not count the hole that `keep_end_of_log` leaves.
std::uint64_t stored_log_bytes(const std::filesystem::path& path) {
  const net::process::fd file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  const auto begin = ::lseek(file.number(), 0, SEEK_DATA), end = ::lseek(file.number(), 0, SEEK_END);
  return begin < 0 || end < begin ? 0 : static_cast<std::uint64_t>(end - begin);
}

/// Frees the start of the file. The rest keeps its offsets, because log collectors may be reading it.
error_or<> keep_end_of_log(const std::filesystem::path& path, std::uint64_t bytes) {
  const net::process::fd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  const auto hole = ::lseek(file.number(), 0, SEEK_END) - static_cast<off_t>(bytes);
  if (!file || (hole > 0 && ::fallocate(file.number(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, hole) != 0))
    return files::errno_failure("free the start of " + path.string());
  return {};
}

error_or<> remove_oldest_log_lines(const std::filesystem::path& log, const policies::oci::log_limits& limits) {
  std::vector<policies::oci::log_file_size> sizes;
  for (const auto& name : files::names(log.parent_path()))
    sizes.push_back({name, stored_log_bytes(log.parent_path() / name)});
  error_or<> out;
  for (const auto& [name, bytes] : policies::oci::plan_log_cleanup(sizes, log.filename().string(), limits)) {
    const auto path = log.parent_path() / name;
    if (bytes == 0 && ::unlink(path.c_str()) != 0 && errno != ENOENT)
      out = files::errno_failure("delete " + path.string());
    if (auto done = bytes > 0 ? keep_end_of_log(path, bytes) : error_or<>(); !done) out = done;
  }
  return out;
}

} // namespace

error_or<> rotate_log_file(const policies::oci::container_config& container, const std::string& time,
                           std::uint32_t keep, const std::function<error_or<>()>& reopen) {
  const std::filesystem::path path = container.log_path, directory = path.parent_path();
  // The container would otherwise write into a deleted file until the disk is full.
  if (!files::exists(path)) return reopen();
  const auto rotated = directory / policies::oci::rotated_name(files::names(directory), path.filename().string(), time);
  if (::rename(path.c_str(), rotated.c_str()) != 0) return files::errno_failure("rotate " + path.string());
  if (auto done = reopen(); !done) {
    // It must not go on writing into a file that readers take for closed.
    (void)::rename(rotated.c_str(), path.c_str());
    return done;
  }
  const auto limits = policies::oci::log_limits_of(container.annotations);
  return remove_oldest_log_lines(path, {limits ? limits->file_bytes : 0, keep});
}

error_or<> limit_finished_log(const policies::oci::container_config& container, const std::string& time) {
  const auto limits = policies::oci::log_limits_of(container.annotations);
  if (!limits || stored_log_bytes(container.log_path) <= limits->file_bytes) return {};
  return rotate_log_file(container, time, limits->files, [&] { return create_log_file(container.log_path); });
}

error_or<> create_log_file(const std::string& path) {
  const net::process::fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file) return files::errno_failure("create " + path);
  return {};
}

} // namespace troupe::actors::runtime
