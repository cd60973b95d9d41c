#include "actors/framework/base/send.hpp"
#include "actors/kubelet/pod/pod.hpp"
#include <algorithm>

namespace troupe::actors::kubelet {

namespace {

/// The API server lets a node read a claim a moment after the pod is bound: the first failures are nobody's concern.
constexpr api::duration resource_claims_grace = std::chrono::seconds(1),
                        resource_claims_pause = std::chrono::seconds(2),
                        resource_claims_pause_max = std::chrono::seconds(30);

bool has_resource_claims(const pod_state& p) {
  return p.ctx->config.resource_claims && !p.view().spec().resource_claims().empty();
}

} // namespace

void tell_pods_of_node(const resource_claims_actor& to, const api::object_table& pods) {
  if (!to) return;
  std::vector<std::string> uids;
  for (auto& each : pods)
    uids.emplace_back(each->uid());
  actors::notify(to, list_atom::value, std::move(uids));
}

task<> prepare_resource_claims(pod_state& p) {
  if (!has_resource_claims(p)) co_return;
  const auto& config = p.ctx->config;
  const std::string whole_pod;
  try {
    co_await p.self->request(config.resource_claims, config.runtime_timeout, start_atom::value, p.pod, whole_pod);
  } catch (const request_error& error) {
    const auto waited = p.steady_now() - p.seen_since;
    if (waited < resource_claims_grace) throw sandbox_failure::retry_soon();
    throw sandbox_failure("FailedPrepareDynamicResources",
                          "Failed to prepare dynamic resources: " + user_text(error.cause()),
                          std::min<api::duration>(waited, resource_claims_pause_max));
  }
}

bool returned_resource_claims(pod_state& p) {
  if (!has_resource_claims(p) || p.devices_return == claims_return::done) return true;
  bool runs = p.record.sandbox_busy || std::any_of(p.record.containers.begin(), p.record.containers.end(),
                                                   [](auto& c) { return c.second.running() || c.second.busy; });
  if (runs || p.devices_return == claims_return::under_way) return false;
  if (p.record.sandbox_ready) { // It may have devices, too, as network interfaces.
    p.stop_sandbox();
    return false;
  }
  p.devices_return = claims_return::under_way;
  auto& config = p.ctx->config;
  p.self->request(config.resource_claims, config.runtime_timeout, remove_atom::value, std::string(p.pod->uid()))
      .then(
          [&p] {
            p.devices_return = claims_return::done;
            p.sync();
          },
          [&p](caf::error& e) {
            p.event(true, "FailedUnprepareDynamicResources", "Failed to unprepare dynamic resources: " + user_text(e));
            p.devices_return = claims_return::not_begun;
            p.wake_in(resource_claims_pause);
          });
  return false;
}

} // namespace troupe::actors::kubelet
