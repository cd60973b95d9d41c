#pragma once
#include "actors/framework/base/tracing.hpp"
#include "policies/framework/tracing/pod_steps.hpp"

namespace troupe::actors::kubelet {

namespace pod_step = tracing::pod_step;

/// Attributes the rest of the running task or `tracing::scope` to one of the steps in `pod_step`.
inline void trace_step(const char* step, std::string_view detail = {}) {
  if (!tracing::is_active()) return;
  tracing::resume(tracing::current(), step, tracing::category::handler);
  tracing::set_detail(detail);
}

} // namespace troupe::actors::kubelet
