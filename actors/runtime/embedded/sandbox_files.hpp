#pragma once
#include "actors/runtime/interface/files.hpp"
#include <string>

namespace troupe::actors::runtime {

/// Returns the directory of a sandbox's resolv.conf and hostname. Containers can write to these files, so they have a
/// small tmpfs of their own, except in sandboxes of earlier releases.
[[nodiscard]] inline std::string sandbox_files_directory(const std::string& sandbox) {
  return files::exists(sandbox + "/etc") ? sandbox + "/etc" : sandbox;
}

} // namespace troupe::actors::runtime
