#pragma once
#include "actors/runtime/interface/messages.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

namespace troupe::actors::cri {

/// Fails if the runtime is too old for the container's `image` volumes. It would create the container without them.
[[nodiscard]] error_or<> check_image_volumes(const runtime::container_config& c, std::string_view runtime,
                                             std::string_view version);

} // namespace troupe::actors::cri
