#include "actors/kubelet/pod/pod_devices.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/start_failure.hpp"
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

task<> allocate_devices(pod_context& context) {
  const auto& config = context.config();
  if (!config.devices || !wants_devices(*context.pod)) co_return;
  try {
    const auto allocating = context.request(context.kubelet, config.runtime_timeout, make_atom::value, context.pod);
    co_await context.abandon_on_deletion(allocating);
  } catch (const request_error& error) {
    const auto why = fmt::format("Allocate failed due to {}, which is unexpected", user_text(error.cause()));
    context.record.reason = "UnexpectedAdmissionError";
    context.record.message = "Pod was rejected: " + why;
    throw sandbox_failure(context.record.reason, why, api::duration::zero());
  }
}

task<device_grant> devices_of(pod_context& context, std::string container) {
  const auto& config = context.config();
  const auto timeout = config.runtime_timeout;
  const auto spec = context.spec_of(container);
  const bool from_plugins = config.devices && wants_devices(spec);
  const bool from_claims = config.resource_claims && !spec.resources().claims().empty();
  device_grant all;
  if (from_plugins) {
    const std::string uid(context.pod->uid());
    const auto preparing = context.request(config.devices, timeout, start_atom::value, uid, container);
    const auto given = co_await context.abandon_on_deletion(preparing);
    all = *given;
  }
  if (from_claims) {
    const auto given =
        co_await context.request(config.resource_claims, timeout, start_atom::value, context.pod, container);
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
