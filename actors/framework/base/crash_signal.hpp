#pragma once
#include "actors/framework/base/reloadable.hpp"

namespace troupe::actors {

/// Raised on the thread of an actor that has thrown, while it is `current_actor()` and its stats still exist.
inline change_signal& crash_signal() {
  static auto* const instance = new change_signal(); // Actors can outlive statics.
  return *instance;
}

} // namespace troupe::actors
