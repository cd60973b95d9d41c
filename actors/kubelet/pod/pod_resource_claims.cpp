#include "actors/kubelet/pod/pod_resource_claims.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/api/devices/claim.hpp"
#include <algorithm>

namespace troupe::actors::kubelet {

namespace {
/// The API server lets a node read a claim only a moment after the pod is bound, so early failures are not reported.
constexpr api::duration authorization_delay = std::chrono::seconds(1);
constexpr api::duration prepare_backoff_max = std::chrono::seconds(30), release_backoff = std::chrono::seconds(2);
} // namespace

void tell_pods_of_node(const resource_claims_actor& to, const api::object_table& pods) {
  if (!to) return;
  std::vector<std::string> uids;
  for (auto& each : pods)
    uids.emplace_back(each->uid());
  actors::notify(to, list_atom::value, std::move(uids));
}

bool pod_resource_claims::has_claims() const {
  return context_.config().resource_claims && policies::dra::has_claims(*context_.pod);
}

void pod_resource_claims::watch_health() const {
  if (has_claims())
    actors::notify(context_.config().resource_claims, watch_atom::value, context_.pod,
                   context_.self->core().subscriber());
}

task<> pod_resource_claims::prepare() {
  if (!has_claims()) co_return;
  const auto& config = context_.config();
  const std::string whole_pod;
  try {
    co_await context_.request(config.resource_claims, config.runtime_timeout, start_atom::value, context_.pod,
                              whole_pod);
  } catch (const request_error& error) {
    const auto waited = context_.steady_now() - context_.seen_since;
    if (waited < authorization_delay) throw sandbox_failure::retry_soon();
    throw sandbox_failure("FailedPrepareDynamicResources",
                          "Failed to prepare dynamic resources: " + user_text(error.cause()),
                          std::min<api::duration>(waited, prepare_backoff_max));
  }
  watch_health();
}

bool pod_resource_claims::ensure_released() {
  if (!has_claims() || released_) return true;
  const auto in_use = [](const auto& each) { return each.second.running() || each.second.busy; };
  if (releasing_ || context_.record.sandbox_busy || std::ranges::any_of(context_.record.containers, in_use))
    return false;
  if (context_.record.sandbox_ready) { // A sandbox can use devices too, as network interfaces.
    start_task(sandbox_.stop());
    return false;
  }
  start_task(release());
  return false;
}

task<> pod_resource_claims::release() {
  releasing_ = true;
  const auto& config = context_.config();
  const std::string uid(context_.pod->uid());
  const auto done =
      co_await context_.request(config.resource_claims, config.runtime_timeout, remove_atom::value, uid).or_error();
  releasing_ = false;
  released_ = done.has_value();
  if (released_) co_return context_.sync();
  context_.event(true, "FailedUnprepareDynamicResources",
                 "Failed to unprepare dynamic resources: " + user_text(done.error()));
  context_.wake_in(release_backoff);
}

} // namespace troupe::actors::kubelet
