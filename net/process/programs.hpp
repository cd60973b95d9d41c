#pragma once
#include <string>
#include <string_view>

/// Where a node finds the programs that it runs. docs/reference/files.md describes the directories of a bundle.
namespace troupe::net::process {

/// Returns the root of the release bundle that this process runs from, or an empty string for a plain binary.
[[nodiscard]] const std::string& bundle_root();
/// Returns the path of a bundle's file or directory, or an empty string for a plain binary.
[[nodiscard]] std::string bundled(std::string_view name);
[[nodiscard]] bool is_bundled(std::string_view path);

/// Applies to the whole process. By default, the bundle's programs come first.
void prefer_host_programs(bool prefer);

/// A bundle, and whether the host's programs take precedence over it.
struct program_sources {
  std::string bundle; ///< Empty if there is none
  bool prefers_host = false;

  [[nodiscard]] static program_sources of_this_process();

  /// Each of these takes the host's directories and returns all directories, in order and separated by colons.
  [[nodiscard]] std::string programs(std::string_view host) const;
  [[nodiscard]] std::string cni_plugins(std::string_view host) const;
};

/// Returns the value of PATH for child processes. Of the host's directories, those in `first` come first.
[[nodiscard]] std::string search_path(std::string_view first = {});

/// Returns the first executable file with this name in the directories, or an empty string. Relative directories are
/// ignored, so that the working directory never supplies a program.
[[nodiscard]] std::string find_in(std::string_view directories, std::string_view name);

} // namespace troupe::net::process
