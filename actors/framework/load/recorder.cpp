#include "actors/framework/load/recorder.hpp"
#include "actors/framework/base/system_state.hpp"

namespace troupe::actors {

namespace {

struct load_records {
  caf::actor_clock* clock = nullptr; ///< Null after the actor system has stopped
  policies::inspection::api_client_counter clients;
  policies::inspection::pod_delay_table pods;
};

std::recursive_mutex load_mutex;

std::shared_ptr<load_records> load_records_of(caf::actor_system& system) {
  return system_state<load_records>(system, load_mutex);
}

} // namespace

void record_api_request(caf::actor_system& system, const policies::inspection::served_request& request) {
  const auto now = system.clock().now();
  const std::scoped_lock lock(load_mutex);
  load_records_of(system)->clients.add(request, now);
}

policies::inspection::api_load recent_api_load(caf::actor_system& system) {
  const std::scoped_lock lock(load_mutex);
  return load_records_of(system)->clients.report(system.clock().now());
}

pod_step_timer time_pod_step(caf::actor_system& system, policies::inspection::container_step step) {
  const std::scoped_lock lock(load_mutex);
  const auto records = load_records_of(system);
  const auto id = records->pods.begin(std::move(step), system.clock().now());
  return {records.get(), [records, id](const void* /*unused*/) {
            const std::scoped_lock end_lock(load_mutex);
            if (records->clock) records->pods.end(id, records->clock->now());
          }};
}

policies::inspection::pod_delay_report recent_pod_delays(caf::actor_system& system) {
  const std::scoped_lock lock(load_mutex);
  return load_records_of(system)->pods.report(system.clock().now());
}

} // namespace troupe::actors
