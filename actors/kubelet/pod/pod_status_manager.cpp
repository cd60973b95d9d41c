#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/kubelet/pod/pod.hpp"
#include "policies/api/conditions.hpp"
#include "policies/kubelet/pod/pod_status.hpp"
#include <algorithm>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {

constexpr api::duration first_write_pause = std::chrono::milliseconds(500), write_pause_max = std::chrono::seconds(10);

/// Merge patch between two statuses: changed members as they are, missing ones as null.
api::json::object difference(const api::json::object& before, const api::json::object& after) {
  api::json::object out;
  for (auto& m : after) {
    auto* old = before.if_contains(m.key());
    if (!old || !api::semantically_equal(*old, m.value())) out[m.key()] = m.value();
  }
  for (auto& m : before)
    if (!after.contains(m.key())) out[m.key()] = nullptr;
  return out;
}

bool says_ready(corev1::pod_status status) { return api::is_condition_true(status.conditions(), "Ready"); }

/// When the last container ended that is only waiting for its run with another image; the epoch if there is none.
api::time_point last_swap(corev1::pod pod, const node::pod_record& record) {
  api::time_point out{};
  for (auto c : pod.spec().containers()) {
    auto& r = record.of(c.name());
    auto& last = r.exited() ? r.current : r.previous;
    if (!r.running() && last && last->replaced && last->image != c.image()) out = std::max(out, last->finished);
  }
  return out;
}

} // namespace

void pod_state::report() {
  // A status of this generation would say that the pod has what it asks for.
  if (writing || gone || resizing) return;
  if (record.ending && finishing && !cleaned) return;
  auto status = node::pod_status(*pod, record, now());
  auto patch = difference(pod->status(), status);
  if (patch.empty()) return;
  auto phase = corev1::pod_status(status).phase();
  if ((phase == "Succeeded" || phase == "Failed") && !returned_resource_claims(*this)) return;
  // A pod that just began is expected to run in a moment: one write then says it all.
  bool first = !pod->status().contains("containerStatuses") && corev1::pod_status(status).phase() == "Pending";
  bool trouble = std::any_of(record.containers.begin(), record.containers.end(),
                             [](auto& c) { return !c.second.waiting_reason.empty(); });
  auto settled = begun + std::chrono::duration_cast<api::duration>(ctx->config.settle);
  if (first && !trouble && !record.ending && now() < settled) return wake_at(settled);
  // So is a container with a new image: as in Kubernetes, its pod stays ready for that moment.
  auto swapped = last_swap(*pod, record) + std::chrono::duration_cast<api::duration>(ctx->config.settle);
  if (!trouble && !record.ending && now() < swapped) return wake_at(swapped);
  if (says_ready(status) && !says_ready(pod->status()))
    ctx->env->note({"", "pods"}, pod->key(), policies::inspection::stage::ready, "kubelet");
  if (corev1::pod_status(status).phase() == "Running" && view().status().phase() == "Pending")
    ctx->pod_starts->observe(std::chrono::duration<double>(now() - begun).count());
  write_status(std::move(patch));
}

void pod_state::write_status(api::json::object patch) {
  writing = true;
  // Conditions of others are in the same list: a write must not undo theirs.
  api::json::object metadata{{"uid", pod->uid()}};
  if (corev1::pod_status(patch).conditions().size() > 5) metadata["resourceVersion"] = std::to_string(pod->revision());
  api::json::object document{{"metadata", std::move(metadata)}, {"status", std::move(patch)}};
  auto call = apiserver::merge_patch(apiserver::node(ctx->config.facts.name), {"", "v1", "pods"}, pod->key(), document,
                                     "status");
  auto failed = [this] {
    write_pause = write_pause == api::duration{} ? first_write_pause : std::min(write_pause * 2, write_pause_max);
    // The pod stays silent until then: `writing` keeps other reports away.
    self->delayed_send(self, caf::timespan(write_pause), write_atom::value);
  };
  self->request(kubelet, ctx->config.call_timeout, call_atom::value, call)
    .then(
      [this, failed](const shared<apiserver::reply>& reply) {
        if (reply->code == 404 || (reply->code == 409 && !pod->status().contains("conditions"))) {
          writing = false; // It is gone, or another pod has its name: the informer will tell.
          if (cleaned) remove_object();
          return;
        }
        if (!reply->ok()) return failed();
        writing = false;
        write_pause = {};
        if (reply->object && reply->object->revision() > pod->revision()) pod = reply->object;
        if (cleaned) return remove_object();
        sync();
      },
      [failed](caf::error&) { failed(); });
}

} // namespace troupe::actors::kubelet
