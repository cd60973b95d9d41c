#include "policies/controller_manager/interface/taint_eviction.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/node/node_lifecycle.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <optional>

namespace troupe::policies::controllers {

namespace {

struct verdict {
  bool stays = true;                           ///< for ever
  std::optional<api::time_point> leaves_at;    ///< empty with `stays` false: at once
};

verdict judge(corev1::pod pod, api::list_view<corev1::taint> taints, api::time_point settled, api::time_point now) {
  std::optional<std::int64_t> shortest;
  std::optional<api::time_point> since;
  std::optional<api::time_point> not_before;
  bool any = false;
  for (const auto taint : taints) {
    if (taint.effect() != "NoExecute") continue;
    any = true;
    if (is_loss_taint(taint)) not_before = settled;
    bool tolerated = false;
    for (const auto toleration : pod.spec().tolerations()) {
      if (!tolerates(toleration, taint)) continue;
      tolerated = true;
      if (const auto seconds = toleration.toleration_seconds())
        shortest = std::min(shortest.value_or(INT64_MAX), std::max<std::int64_t>(0, *seconds));
    }
    if (!tolerated) {
      // A taint of another kind that is not tolerated either counts at once.
      if (!is_loss_taint(taint)) return {false, std::nullopt};
      shortest = 0;
      continue;
    }
    auto added = taint.time_added();
    if (added && (!since || *added > *since)) since = added;
  }
  if (!any || !shortest) return {};
  auto leaves_at = since.value_or(now) + std::chrono::seconds(*shortest);
  return {false, std::max(leaves_at, not_before.value_or(leaves_at))};
}

step with_condition(const api::object& pod, api::time_point now) {
  auto body = editable(pod);
  set_condition(
      corev1::pod_editor(body).status().document(),
      {"DisruptionTarget", "True", "DeletionByTaintManager", "Taint manager: deleting due to NoExecute taint"}, now);
  return update(pods_type, std::move(body), "status");
}

} // namespace

bool tolerates(corev1::toleration toleration, corev1::taint taint) noexcept {
  const auto effect = toleration.effect(), key = toleration.key(), operation = toleration.operator_();
  if (!effect.empty() && effect != taint.effect()) return false;
  if (!key.empty() && key != taint.key()) return false;
  if (operation == "Exists") return true;
  return !key.empty() && (operation == "Equal" || operation.empty()) && toleration.value() == taint.value();
}

plan plan_taint_eviction(const taint_eviction_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto pod = view.pods.find(key);
  if (!pod || pod->deleting() || api::is_terminal(*pod)) return out;
  auto node = view.nodes.find({"", std::string(corev1::pod(*pod).spec().node_name())});
  auto v = node ? judge(*pod, corev1::node(*node).spec().taints(), view.settled, now) : verdict{};
  if (v.stays) {
    if (view.waits)
      out.events.push_back(
          {pod, false, "TaintManagerEviction", fmt::format("Cancelling deletion of Pod {}", key.text())});
    return out;
  }
  if (v.leaves_at && *v.leaves_at > now) {
    out.look_again_after(*v.leaves_at - now);
    return out;
  }
  if (metav1::condition(condition(pod->status(), "DisruptionTarget")).status() != "True")
    out.then(with_condition(*pod, now));
  auto s = remove(pods_type, *pod);
  s.on_success = event{pod, false, "TaintManagerEviction", fmt::format("Marking for deletion Pod {}", key.text())};
  out.then(std::move(s));
  out.reason = "the node has a taint that the pod does not tolerate";
  return out;
}

} // namespace troupe::policies::controllers
