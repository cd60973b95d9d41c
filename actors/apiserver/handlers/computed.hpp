#pragma once
#include "actors/apiserver/cache_client.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/metrics/interface/interface.hpp"

namespace troupe::actors::apiserver {

/// Serves the read-only kinds that are computed for each request. Start the tasks with `run_task`.
class computed_resources {
public:
  computed_resources(worker_env& env, const dependencies& needs, cache_client& caches) : env_(env), caches_(caches) {
    needs.bind(roles::metrics_collector, metrics_);
  }

  task<> read_metrics(operation_ptr op);
  task<> component_status(operation_ptr op);

private:
  worker_env& env_;
  cache_client& caches_;
  metrics::metrics_actor metrics_; ///< Null if no host runs the metrics component.
};

} // namespace troupe::actors::apiserver
