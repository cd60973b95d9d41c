#include "actors/runtime/cri/pod_cgroup.hpp"
#include "net/systemd/slice.hpp"
#include "policies/api/json.hpp"
#include "policies/runtime/slice.hpp"

namespace troupe::actors::cri {

namespace {

std::string unit_of(const std::string& slice) { return slice.substr(slice.rfind('/') + 1); }

} // namespace

std::optional<bool> handler_uses_systemd(const google::protobuf::Map<std::string, std::string>& info,
                                         const std::string& handler) {
  const auto found = info.find("config");
  if (found == info.end()) return std::nullopt;
  const auto config = api::parse_or_null(found->second);
  const auto name = handler.empty() ? api::string_at(config, {"containerd", "defaultRuntimeName"}) : handler;
  const auto* runtime = api::find(config, {"containerd", "runtimes", name});
  if (runtime == nullptr) return std::nullopt;
  return api::bool_at(*runtime, {"options", "SystemdCgroup"});
}

net::cri::answer<bool> uses_systemd(net::cri::client& client, const std::string& handler) {
  net::cri::v1::StatusRequest request;
  request.set_verbose(true);
  const auto status = client.call(request);
  if (!status) return tl::unexpected(status.error());
  // containerd has a driver for each handler, and before 2.0 it has no RuntimeConfig call.
  if (const auto configured = handler_uses_systemd(status->info(), handler)) return *configured;
  const auto config = client.call(net::cri::v1::RuntimeConfigRequest());
  if (!config && config.error().is(net::cri::code::unimplemented)) return false;
  if (!config) return tl::unexpected(config.error());
  return config->has_linux() && config->linux().cgroup_driver() == net::cri::v1::SYSTEMD;
}

std::string with_cgroup_driver_hint(std::string error) {
  if (error.find("configured with systemd cgroup manager") == std::string::npos) return error;
  return error + R"(; upgrade CRI-O to 1.28 or later, or set cgroup_manager = "cgroupfs" and conmon_cgroup = "pod")";
}

error_or<> apply_pod_cgroup(const runtime::cgroups& groups, const std::string& path,
                            const policies::oci::resources& limits) {
  if (policies::oci::is_slice(path)) {
    const auto properties = policies::oci::slice_properties(groups.version(), groups.supported(limits));
    if (auto started = net::systemd::start_slice(unit_of(path), properties); !started) return started;
  }
  // systemd has no property for huge pages, and it does not report limits that the kernel rejects.
  return groups.make(path, limits);
}

std::vector<std::string> remove_pod_cgroup(const runtime::cgroups& groups, const runtime::owned_cgroup& group) {
  if (policies::oci::is_slice(group.path()) && groups.exists(group))
    if (const auto stopped = net::systemd::stop_slice(unit_of(group.path())); !stopped)
      return {stopped.error().message()};
  return groups.remove(group);
}

} // namespace troupe::actors::cri
