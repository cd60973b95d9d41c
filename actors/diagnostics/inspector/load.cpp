#include "actors/diagnostics/inspector/load.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/load/recorder.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <fstream>

namespace troupe::actors::inspector {

namespace {

/// The inspector reads these files itself, because a host without a kubelet can be under pressure too.
std::optional<inspection::host_pressure> read_host_pressure() {
  const auto read = [](const char* path) {
    std::string line;
    std::getline(std::ifstream(path), line);
    return policies::metrics::parse_pressure(line);
  };
  const auto cpu = read("/proc/pressure/cpu");
  if (!cpu.known) return std::nullopt;
  return inspection::host_pressure{cpu.some.avg10, read("/proc/pressure/memory").some.avg10,
                                   read("/proc/pressure/io").some.avg10};
}

task<> add_cpu_load(inspector_state& state, inspection::load_report& report) {
  auto& core = state.actor()->core();
  const auto timeout = state.config().actor_timeout;
  const directory::client providers(core, state.role_directory(), timeout);
  const auto role = roles::kubelet_of(state.config().node_name);
  const std::string path(inspection::cpu_load_path);
  try {
    const auto provider = co_await providers.current(role);
    if (!provider) co_return;
    const kubelet::kubelet_client agent(core, provider, timeout);
    const auto page = co_await agent.read_page(path);
    if (std::get<0>(page) == 200)
      report.cpu = api::decode_document<inspection::cpu_load>(api::parse_or_empty(std::get<2>(page)));
    else
      report.cpu_error = "the container runtime did not respond";
  } catch (const request_error&) {
    report.cpu_error = "the kubelet did not respond";
  }
}

} // namespace

task<query_result<inspection::load_report>> report_load(inspector_state& state) {
  inspection::load_report out;
  co_await add_cpu_load(state, out);
  out.requests = recent_api_load(state.actor()->home_system());
  out.pods = recent_pod_delays(state.actor()->home_system());
  out.pressure = read_host_pressure();
  co_return out;
}

} // namespace troupe::actors::inspector
