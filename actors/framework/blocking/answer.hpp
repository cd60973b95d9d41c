#pragma once
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/promise.hpp"
#include "policies/text/error.hpp"
#include <string>

namespace troupe::actors::runtime {

/// Responds with success, or with the error of `done`.
inline void fulfil(const response_promise<void>& promise, const error_or<>& done, errc code = errc::runtime_failed) {
  if (done)
    promise.deliver();
  else
    promise.deliver(make_error(code, done.error().message()));
}

[[nodiscard]] inline caf::error no_container(const std::string& id) {
  return make_error(errc::not_found, "container \"" + id + "\" not found");
}

} // namespace troupe::actors::runtime
