#pragma once
#include "actors/apiserver/auth/authorizer.hpp"
#include "actors/apiserver/request_record.hpp"
#include "policies/framework/tracing/traceparent.hpp"

namespace troupe::actors::apiserver {

/// Decides which HTTP requests of a worker are traced, and starts their traces.
class request_tracer {
public:
  request_tracer(worker_env& env, const dependencies& needs, const authorizer& access);

  /// Sets `may_trace`. This comes before impersonation, so that an administrator can trace a request as another user.
  void check_sender(const http_exchange& x, const user& sender) const;
  /// If the identified request is to be traced, the rest of the handler runs in its trace.
  void start(const http_exchange& x);
  /// Returns the record of the call that the worker is handling. A component's call brings its own trace.
  [[nodiscard]] request_record_ptr record_call(const call& request) const;

private:
  [[nodiscard]] tracing::traceparent choose_trace(const http_exchange& x);

  worker_env& env_;
  const authorizer& authorizer_;
  trace_export_actor exporter_;
  tracing::sample_limiter limiter_;
};

} // namespace troupe::actors::apiserver
