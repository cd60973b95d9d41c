#pragma once
#include "actors/framework/metrics/instruments.hpp"

namespace troupe::actors::metrics {

/// Counts the work of a controller under the names of client-go's queues.
struct queue_meter {
  explicit queue_meter(const std::string& name)
      : depth(instruments::instance().count({"workqueue_depth", "gauge", "[ALPHA] Current depth of workqueue"},
                                            {{"name", name}})),
        adds(instruments::instance().count(
            {"workqueue_adds_total", "counter", "[ALPHA] Total number of adds handled by workqueue"},
            {{"name", name}})),
        retries(instruments::instance().count(
            {"workqueue_retries_total", "counter", "[ALPHA] Total number of retries handled by workqueue"},
            {{"name", name}})),
        work(instruments::instance().measure({"workqueue_work_duration_seconds", "histogram",
                                              "[ALPHA] How long in seconds processing an item from workqueue takes."},
                                             {{"name", name}}, {1e-4, 1e-3, 1e-2, 0.1, 1, 10})),
        waited(instruments::instance().measure(
            {"workqueue_queue_duration_seconds", "histogram",
             "[ALPHA] How long in seconds an item stays in workqueue before being requested."},
            {{"name", name}}, {1e-4, 1e-3, 1e-2, 0.1, 1, 10})) {}
  std::shared_ptr<cell> depth, adds, retries;
  std::shared_ptr<histogram> work, waited;
};

} // namespace troupe::actors::metrics
