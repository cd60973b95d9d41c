#pragma once
#include "actors/runtime/interface/messages.hpp"
#include <string>
#include <string_view>

namespace troupe::actors::cri {

/// Why a runtime of that name and version cannot make this container with its `image` volumes; empty if it can. Those
/// that do not know them would make a container without.
[[nodiscard]] std::string image_volume_complaint(const runtime::container_config& c, std::string_view runtime,
                                                 std::string_view version);

} // namespace troupe::actors::cri
