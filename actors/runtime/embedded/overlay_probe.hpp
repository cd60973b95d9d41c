#pragma once
#include "actors/runtime/interface/messages.hpp"
#include <optional>
#include <string>

namespace troupe::actors::runtime {

/// Tries an overlay in the directory, or in its nearest parent that exists. Returns a fatal condition if that file
/// system cannot hold the writable layers of containers. A test that fails for another reason, such as a full disk, is
/// only logged. Needs root, and leaves no files or mounts.
[[nodiscard]] std::optional<condition> probe_overlays(const std::string& directory);

} // namespace troupe::actors::runtime
