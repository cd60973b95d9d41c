#include "actors/base/error.hpp"
#include "actors/kubelet/pod.hpp"
#include "policies/node/pod_record.hpp"
#include <algorithm>
#include <fmt/format.h>

/// Devices of plugins: given to the pod before its sandbox, and to each container when it starts.
namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {

bool wants_devices(const api::json::object& container) {
  auto* limits = api::object_at(container, {"resources", "limits"});
  return limits && std::any_of(limits->begin(), limits->end(), [](auto& each) {
           return std::string_view(each.key()).find('/') != std::string_view::npos;
         });
}

} // namespace

void pod_state::admit_devices(std::function<void()> done) {
  auto all = node::containers_of(*pod);
  if (!ctx->config.devices || std::none_of(all.begin(), all.end(), [](auto& c) { return wants_devices(*c.spec); }))
    return done();
  self->request(kubelet, ctx->config.runtime_timeout, make_atom::value, pod).then(done, [this](caf::error& e) {
    auto why = fmt::format("Allocate failed due to {}, which is unexpected", user_text(e));
    constexpr const char* reason = "UnexpectedAdmissionError";
    event(true, reason, why);
    record.reason = reason;
    record.message = "Pod was rejected: " + why;
    record.sandbox_busy = false;
    sync();
  });
}

/// True if the container's devices are known; else it goes on with the start when they are.
bool pod_state::has_devices(const start_ptr& job, const api::json::object& container) {
  auto& config = ctx->config;
  auto failed = [this, job](caf::error& e) {
    auto text = user_text(e);
    event(true, "Failed", "Error: " + text, job->container);
    start_failed(job, "CreateContainerConfigError", text, std::chrono::seconds(10));
  };
  auto kept_in = [this, job](shared<device_grant>* place) {
    return [this, job, place](const shared<device_grant>& given) {
      if (!still_wanted(job)) return;
      *place = given;
      prepare_container(job);
    };
  };
  if (!job->devices && config.devices && wants_devices(container))
    self->request(config.devices, config.runtime_timeout, start_atom::value, std::string(pod->uid()), job->container)
        .then(kept_in(&job->devices), failed);
  else if (!job->claimed_devices && config.resource_claims && api::array_at(container, {"resources", "claims"}))
    self->request(config.resource_claims, config.runtime_timeout, start_atom::value, pod, job->container)
        .then(kept_in(&job->claimed_devices), failed);
  else
    return true;
  return false;
}

/// What the pod says itself goes before what a plugin says.
void pod_state::add_devices(const start_ptr& job) {
  auto& in = job->inputs;
  in.cdi_devices = job->claimed_devices ? job->claimed_devices->cdi_devices : std::vector<std::string>();
  if (!job->devices) return;
  auto& given = *job->devices;
  for (auto& variable : given.env)
    if (std::none_of(in.env.begin(), in.env.end(), [&](auto& own) { return own.first == variable.first; }))
      in.env.push_back(variable);
  in.mounts.insert(in.mounts.end(), given.mounts.begin(), given.mounts.end());
  in.devices.insert(in.devices.end(), given.devices.begin(), given.devices.end());
  in.annotations = given.annotations;
  in.cdi_devices.insert(in.cdi_devices.end(), given.cdi_devices.begin(), given.cdi_devices.end());
}

} // namespace troupe::actors::kubelet
