#pragma once
#include "policies/api/time.hpp"
#include <chrono>
#include <stdexcept>
#include <string>
#include <utility>

// The exceptions that end the tasks of a pod's start. The pod tries again after the backoff.
namespace troupe::actors::kubelet {

struct sandbox_failure {
  sandbox_failure(std::string reason, std::string text, api::duration delay)
      : event_reason(std::move(reason)), message(std::move(text)), backoff(delay) {}

  /// For a failure that is expected just after a pod is bound, while the node cannot read its objects yet.
  static sandbox_failure retry_soon() { return {"", "", std::chrono::milliseconds(100)}; }

  std::string event_reason; ///< Empty to record no Event.
  std::string message;
  api::duration backoff;
};

struct container_failure {
  container_failure(std::string reason, std::string text, api::duration delay = std::chrono::seconds(10))
      : waiting_reason(std::move(reason)), message(std::move(text)), backoff(delay) {}

  std::string waiting_reason;
  std::string message;
  api::duration backoff;
};

/// A volume could not be prepared. This fails the sandbox or the container that needed it.
struct volume_error : std::runtime_error {
  explicit volume_error(const std::string& message, bool block = false)
      : std::runtime_error(message), is_block(block) {}

  bool is_block; ///< A raw block device could not be mapped.
};

} // namespace troupe::actors::kubelet
