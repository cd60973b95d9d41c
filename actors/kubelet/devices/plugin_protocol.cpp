#include "actors/kubelet/devices/plugin_protocol.hpp"
#include "net/asio/guard.hpp"
#include "net/csi/client.hpp"
#include "policies/framework/events/causes.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::devices {

namespace json = api::json;
namespace rules = policies::devices;

namespace {

constexpr std::string_view plugin_api_version = "v1beta1";

error_or<> check_registration(std::string_view version, const std::string& resource) {
  if (version != plugin_api_version)
    return failure(fmt::format("requested API version \"{}\" is not supported by kubelet. Supported version is \"{}\"",
                               version, plugin_api_version));
  const auto slash = resource.find('/');
  if (slash == std::string::npos || resource.substr(0, slash).ends_with("kubernetes.io") ||
      resource.starts_with("requests."))
    return failure(fmt::format("the ResourceName \"{}\" is invalid", resource));
  return {};
}

json::object texts_of(const google::protobuf::Map<std::string, std::string>& from) {
  json::object out;
  for (auto& [name, value] : std::map<std::string, std::string>(from.begin(), from.end()))
    out[name] = value;
  return out;
}

std::string text_in(const json::value& entry, std::string_view name) {
  return std::string(api::string_at(entry, {name}));
}

/// Converts a response to the form in which the checkpoint stores it.
json::object document_of(const ::v1beta1::ContainerAllocateResponse& answer) {
  json::array mounts, nodes, names;
  for (auto& m : answer.mounts())
    mounts.push_back(
        json::object{{"containerPath", m.container_path()}, {"hostPath", m.host_path()}, {"readOnly", m.read_only()}});
  for (auto& d : answer.devices())
    nodes.push_back(json::object{
        {"containerPath", d.container_path()}, {"hostPath", d.host_path()}, {"permissions", d.permissions()}});
  for (auto& d : answer.cdi_devices())
    names.emplace_back(d.name());
  return {{"env", texts_of(answer.envs())},
          {"annotations", texts_of(answer.annotations())},
          {"mounts", std::move(mounts)},
          {"devices", std::move(nodes)},
          {"cdiDevices", std::move(names)}};
}

error_or<rules::id_set> preferred_devices(net::devices::client& plugin, const rules::choice& candidates) {
  ::v1beta1::PreferredAllocationRequest request;
  auto& container = *request.add_container_requests();
  for (const auto* ids : {&candidates.given, &candidates.free})
    container.mutable_available_deviceids()->Add(ids->begin(), ids->end());
  container.mutable_must_include_deviceids()->Add(candidates.given.begin(), candidates.given.end());
  container.set_allocation_size(static_cast<std::int32_t>(candidates.count));
  const auto response = plugin.call(request);
  if (!response) return failure("device plugin GetPreferredAllocation rpc failed with err", response.error());
  rules::id_set preferred;
  for (const auto& each : response->container_responses())
    preferred.insert(each.deviceids().begin(), each.deviceids().end());
  return preferred;
}

template <class T> void add_if_path_is_free(std::vector<T>& all, T added) {
  if (std::ranges::find(all, added.container_path, &T::container_path) == all.end()) all.push_back(std::move(added));
}

device_list list_of(const ::v1beta1::ListAndWatchResponse& r) {
  device_list out;
  for (auto& d : r.devices()) {
    (d.health() == "Healthy" ? out.healthy : out.unhealthy).insert(d.id());
    for (const auto& numa_node : d.topology().nodes())
      out.topology[d.id()].push_back(numa_node.id());
  }
  return out;
}

void read_device_lists(net::devices::client& plugin, const std::string& resource,
                       const std::function<void(device_list)>& on_list) {
  bool is_first = true;
  const auto status = plugin.watch([&](const ::v1beta1::ListAndWatchResponse& response) {
    auto list = list_of(response);
    if (std::exchange(is_first, false)) {
      if (auto options = plugin.options())
        list.options = std::move(*options);
      else
        spdlog::warn("devices: options_unknown resource={} error=\"{}\"", resource, options.error());
    }
    on_list(std::move(list));
  });
  spdlog::info("devices: watch_ended resource={} status=\"{}\"", resource, status);
}

} // namespace

error_or<plugin_registration> parse_registration(const std::string& request, const std::string& directory) {
  ::v1beta1::RegisterRequest parsed;
  if (!parsed.ParseFromString(request)) return failure("the message is not a valid RegisterRequest");
  if (const auto valid = check_registration(parsed.version(), parsed.resource_name()); !valid)
    return failure(valid.error());
  if (parsed.endpoint().empty() || parsed.endpoint().find('/') != std::string::npos)
    return failure(fmt::format("the endpoint \"{}\" is not the name of a socket in the kubelet's plugin directory",
                               parsed.endpoint()));
  return plugin_registration{parsed.resource_name(), directory + "/" + parsed.endpoint(), parsed.options()};
}

error_or<std::optional<plugin_registration>> register_from_registry(const std::string& socket) {
  net::csi::client plugin(socket);
  const auto info = plugin.call(net::csi::registration::InfoRequest{});
  if (!info) return failure("GetInfo", info.error());
  if (info->type() != "DevicePlugin") return std::nullopt;
  std::string_view version;
  for (const auto& each : info->supported_versions())
    if (version != plugin_api_version) version = each;
  net::csi::registration::RegistrationStatus status;
  const auto valid = check_registration(version, info->name());
  status.set_error(valid ? "" : valid.error().message());
  status.set_plugin_registered(valid.has_value());
  const auto notified = plugin.call(status);
  if (!valid) return failure(valid.error());
  if (!notified) return failure("NotifyRegistrationStatus", notified.error());
  return plugin_registration{info->name(), info->endpoint().empty() ? socket : info->endpoint()};
}

error_or<rules::allocation> allocate_at(net::devices::client& plugin, const ::v1beta1::DevicePluginOptions& options,
                                        const rules::choice& candidates) {
  const bool can_prefer = options.get_preferred_allocation_available() && candidates.given.size() < candidates.count;
  const auto preferred = can_prefer ? preferred_devices(plugin, candidates) : rules::id_set();
  if (!preferred) return tl::unexpected(preferred.error());
  rules::allocation out;
  out.devices = candidates.pick(*preferred);
  ::v1beta1::AllocateRequest request;
  request.add_container_requests()->mutable_devices_ids()->Add(out.devices.begin(), out.devices.end());
  const auto response = plugin.call(request);
  if (!response) return tl::unexpected(response.error());
  if (response->container_responses().empty()) return failure("no containers return in allocation response");
  out.answer = document_of(response->container_responses(0));
  out.answer["preStart"] = options.pre_start_required();
  return out;
}

bool needs_pre_start(const rules::allocation& allocated) { return api::bool_at(allocated.answer, {"preStart"}); }

error_or<> pre_start(net::devices::client& plugin, const rules::id_set& ids) {
  ::v1beta1::PreStartContainerRequest request;
  request.mutable_devices_ids()->Add(ids.begin(), ids.end());
  if (const auto done = plugin.call(request); !done)
    return failure(std::string(policies::causes::device_plugin.text) +
                   " PreStartContainer rpc failed with err: " + done.error().message());
  return {};
}

void add_to_grant(const rules::allocation& allocated, kubelet::device_grant& grant) {
  const auto& document = allocated.answer;
  for (const auto& variable : api::object_or_empty(document, {"env"}))
    grant.env.emplace_back(variable.key(), std::string(variable.value().as_string()));
  for (const auto& annotation : api::object_or_empty(document, {"annotations"}))
    grant.annotations.emplace(annotation.key(), std::string(annotation.value().as_string()));
  for (const auto& mount : api::list_at(document, {"mounts"}))
    add_if_path_is_free(
        grant.mounts, {text_in(mount, "hostPath"), text_in(mount, "containerPath"), api::bool_at(mount, {"readOnly"})});
  for (const auto& node : api::list_at(document, {"devices"}))
    add_if_path_is_free(grant.devices,
                        {text_in(node, "hostPath"), text_in(node, "containerPath"), text_in(node, "permissions")});
  for (const auto& name : api::strings_at(document, {"cdiDevices"}))
    if (std::ranges::count(grant.cdi_devices, name) == 0) grant.cdi_devices.emplace_back(name);
}

device_watch::device_watch(const plugin_registration& plugin, std::function<void(device_list)> on_list,
                           std::function<void()> on_end)
    : client_(std::make_shared<net::devices::client>(plugin.socket)),
      thread_([this, resource = plugin.resource, on_list = std::move(on_list), on_end = std::move(on_end)] {
        net::guarded("devices", [&] { read_device_lists(*client_, resource, on_list); });
        net::guarded("devices", on_end);
      }) {}

device_watch::~device_watch() {
  client_->stop();
  thread_.join();
}

} // namespace troupe::actors::devices
