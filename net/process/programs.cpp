#include "net/process/programs.hpp"
#include "net/process/process.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <initializer_list>

namespace troupe::net::process {

namespace {

std::atomic<bool> host_programs_preferred = false;

/// Joins lists of directories, and drops the relative and the repeated ones.
std::string join_directories(std::initializer_list<std::string_view> lists) {
  std::vector<std::string> out;
  for (const auto list : lists)
    for (const auto directory : text::split(list, ':'))
      if (directory.starts_with('/') && std::ranges::find(out, directory) == out.end()) out.emplace_back(directory);
  return text::join(out, ":");
}

bool is_executable_file(const std::string& path) {
  std::error_code error;
  return ::access(path.c_str(), X_OK) == 0 && !std::filesystem::is_directory(path, error);
}

} // namespace

const std::string& bundle_root() {
  static const std::string root = [] {
    std::error_code error;
    const auto directory = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
    const auto parent = directory.parent_path();
    const bool is_launcher = directory.filename() == "bin" &&
                             std::filesystem::exists(parent / "libexec/troupe", error) &&
                             std::filesystem::exists(parent / "lib/ld.so", error);
    return is_launcher ? parent.string() : std::string();
  }();
  return root;
}

std::string bundled(std::string_view name) {
  return bundle_root().empty() ? std::string() : fmt::format("{}/{}", bundle_root(), name);
}

bool is_bundled(std::string_view path) { return !bundle_root().empty() && path.starts_with(bundled("")); }

void prefer_host_programs(bool prefer) { host_programs_preferred = prefer; }

program_sources program_sources::of_this_process() { return {bundle_root(), host_programs_preferred}; }

std::string program_sources::programs(std::string_view host) const {
  if (bundle.empty()) return join_directories({host});
  const auto own = bundle + "/programs", fallback = bundle + "/fallback";
  return prefers_host ? join_directories({host, own, fallback}) : join_directories({own, host, fallback});
}

std::string program_sources::cni_plugins(std::string_view host) const {
  if (bundle.empty()) return std::string(host);
  const auto own = bundle + "/cni";
  return prefers_host ? join_directories({host, own}) : join_directories({own, host});
}

std::string search_path(std::string_view first) {
  // Some distributions, such as NixOS, have none of the usual directories.
  const char* path = std::getenv("PATH");
  const auto host =
      fmt::format("{}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:{}", first, path ? path : "");
  return program_sources::of_this_process().programs(host);
}

std::string find_in(std::string_view directories, std::string_view name) {
  for (const auto directory : text::split(directories, ':'))
    if (auto path = fmt::format("{}/{}", directory, name); directory.starts_with('/') && is_executable_file(path))
      return path;
  return {};
}

std::string find_program(std::string_view name) {
  if (const std::string path(name); path.starts_with('/')) return is_executable_file(path) ? path : "";
  return find_in(search_path(), name);
}

} // namespace troupe::net::process
