#pragma once
#include "actors/runtime/images/images.hpp"

namespace troupe::actors::cri {

/// The images of a runtime behind a socket.
runtime::images_actor::behavior_type images(runtime::images_state::self_pointer self, const std::string& endpoint,
                                            const environment_ptr& env, std::uint32_t pulls);

} // namespace troupe::actors::cri
