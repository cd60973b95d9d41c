#pragma once
#include "actors/framework/directory/state.hpp"

namespace troupe::actors::directory {

/// The local directory: `system.spawn(directory)`.
directory_shell::behavior_type directory(directory_state::self_pointer self);

} // namespace troupe::actors::directory
