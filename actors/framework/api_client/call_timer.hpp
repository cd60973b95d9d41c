#pragma once
#include "actors/framework/api_client/interface.hpp"
#include <chrono>

namespace troupe::actors::apiserver {

/// Records one API request of a component in client-go's metrics `rest_client_*`.
class call_timer {
public:
  explicit call_timer(verb request) : verb_(request) {}
  /// `code` is the HTTP status, or 0 if there was no response.
  void finish(int code) const;

private:
  verb verb_;
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

} // namespace troupe::actors::apiserver
