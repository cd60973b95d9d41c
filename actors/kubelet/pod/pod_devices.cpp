#include "actors/kubelet/pod/pod_devices.hpp"
#include "actors/kubelet/pod/pod.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {

bool wants_devices(corev1::container container) {
  return std::ranges::any_of(container.resources().limits(),
                             [](auto limit) { return limit.first.find('/') != std::string_view::npos; });
}

bool wants_devices(const api::object& pod) {
  return std::ranges::any_of(node::containers_of(pod), [](const auto& each) { return wants_devices(each.spec); });
}

} // namespace

task<> allocate_devices(pod_state& owner) {
  const auto& config = owner.ctx->config;
  if (!config.devices || !wants_devices(*owner.pod)) co_return;
  try {
    co_await owner.self->request(owner.kubelet, config.runtime_timeout, make_atom::value, owner.pod).as<void>();
  } catch (const request_error& error) {
    const auto why = fmt::format("Allocate failed due to {}, which is unexpected", user_text(error.cause()));
    owner.record.reason = "UnexpectedAdmissionError";
    owner.record.message = "Pod was rejected: " + why;
    throw sandbox_failure(owner.record.reason, why, api::duration::zero());
  }
}

task<device_grant> devices_of(pod_state& owner, std::string container) {
  const auto& config = owner.ctx->config;
  const auto timeout = config.runtime_timeout;
  const auto spec = node::container_named(*owner.pod, container).spec;
  const bool from_plugins = config.devices && wants_devices(spec);
  const bool from_claims = config.resource_claims && !spec.resources().claims().empty();
  device_grant all;
  if (from_plugins) {
    const std::string uid(owner.pod->uid());
    const auto given = co_await owner.self->request(config.devices, timeout, start_atom::value, uid, container);
    all = *given;
  }
  if (from_claims) {
    const auto given =
        co_await owner.self->request(config.resource_claims, timeout, start_atom::value, owner.pod, container);
    all.cdi_devices.insert(all.cdi_devices.begin(), given->cdi_devices.begin(), given->cdi_devices.end());
  }
  co_return all;
}

void add_devices(node::container_inputs& inputs, const device_grant& devices) {
  for (const auto& variable : devices.env)
    if (std::ranges::none_of(inputs.env, [&](const auto& own) { return own.first == variable.first; }))
      inputs.env.push_back(variable);
  inputs.mounts.insert(inputs.mounts.end(), devices.mounts.begin(), devices.mounts.end());
  inputs.devices.insert(inputs.devices.end(), devices.devices.begin(), devices.devices.end());
  inputs.annotations = devices.annotations;
  inputs.cdi_devices = devices.cdi_devices;
}

} // namespace troupe::actors::kubelet
