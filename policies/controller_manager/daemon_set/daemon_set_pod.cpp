#include "policies/controller_manager/daemon_set/daemon_set_pod.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

using api::array_at, api::string_at;

constexpr std::string_view template_generation_annotation = "deprecated.daemonset.template.generation";

/// A toleration that differs only in its time gives way: daemons stay for ever.
void tolerate(json::object& spec, std::string_view key, std::string_view effect) {
  json::object wanted{{"key", key}, {"operator", "Exists"}, {"effect", effect}};
  auto& value = spec["tolerations"];
  if (!value.is_array()) value.emplace_array();
  auto& all = value.get_array();
  auto same = std::ranges::find_if(all, [&](auto& t) {
    return string_at(t, {"key"}) == key && string_at(t, {"effect"}) == effect &&
           string_at(t, {"operator"}) == "Exists" && string_at(t, {"value"}).empty();
  });
  if (same == all.end())
    all.push_back(std::move(wanted));
  else
    *same = std::move(wanted);
}

void add_tolerations(json::object& spec) {
  // No kubelet or network that is gone for a while is a reason to make daemons anew.
  for (auto key : {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"})
    tolerate(spec, key, "NoExecute");
  for (auto key : {"node.kubernetes.io/disk-pressure", "node.kubernetes.io/memory-pressure",
                   "node.kubernetes.io/pid-pressure", "node.kubernetes.io/unschedulable"})
    tolerate(spec, key, "NoSchedule");
  // What brings the network up must run before it is there.
  if (api::bool_at(spec, {"hostNetwork"})) tolerate(spec, "node.kubernetes.io/network-unavailable", "NoSchedule");
}

std::string_view generation_of(const api::object& set) noexcept {
  return string_at(set.annotations(), {template_generation_annotation});
}

} // namespace

json::object daemon_pod(const api::object& set, std::string_view hash) {
  static const json::object nothing;
  auto* pod_template = api::object_at(set.spec(), {"template"});
  auto body = pod_from_template(pod_template ? *pod_template : nothing, set, "apps/v1", "DaemonSet");
  auto& labels = api::ensure_object(body, {"metadata", "labels"});
  if (auto generation = generation_of(set); !generation.empty()) labels[template_generation_label] = generation;
  if (!hash.empty()) labels[revision_hash_label] = hash;
  add_tolerations(api::ensure_object(body, {"spec"}));
  return body;
}

void pin_to_node(json::object& pod, std::string_view node) {
  json::object field{{"key", "metadata.name"}, {"operator", "In"}, {"values", json::array{json::value(node)}}};
  json::object term{{"matchFields", json::array{std::move(field)}}};
  api::set_at(pod, {"spec", "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"},
              json::object{{"nodeSelectorTerms", json::array{std::move(term)}}});
}

std::string_view target_node_of(const api::object& pod) noexcept {
  if (auto node = string_at(pod.spec(), {"nodeName"}); !node.empty()) return node;
  auto* terms = array_at(
      pod.spec(), {"affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms"});
  if (!terms) return {};
  for (auto& term : *terms)
    if (auto* fields = array_at(term, {"matchFields"}))
      for (auto& field : *fields) {
        auto* values = array_at(field, {"values"});
        if (string_at(field, {"key"}) == "metadata.name" && string_at(field, {"operator"}) == "In" && values &&
            values->size() == 1 && values->front().is_string())
          return values->front().get_string();
      }
  return {};
}

bool is_updated(const api::object& set, const api::object& pod, std::string_view hash) noexcept {
  if (!hash.empty() && string_at(pod.labels(), {revision_hash_label}) == hash) return true;
  auto generation = generation_of(set);
  return !generation.empty() && string_at(pod.labels(), {template_generation_label}) == generation;
}

daemon_places::daemon_places(const api::object& set)
    : pod_(scheduling::make_pod_info(api::object::make(daemon_pod(set, {})))) {}

daemon_places::verdict daemon_places::on(const api::object& node) const {
  if (!pod_->node_name.empty() && pod_->node_name != node.name()) return {};
  if (!scheduling::node_affinity::matches(*pod_, node.name(), node.labels())) return {};
  verdict out{true, true};
  if (auto* taints = array_at(node.spec(), {"taints"}))
    for (auto& t : *taints) {
      scheduling::taint taint{std::string(string_at(t, {"key"})), std::string(string_at(t, {"value"})),
                              std::string(string_at(t, {"effect"}))};
      if (taint.effect == "PreferNoSchedule" ||
          std::ranges::any_of(pod_->tolerations, [&](auto& x) { return x.tolerates(taint); }))
        continue;
      out.runs = false;
      if (taint.effect == "NoExecute") out.stays = false;
    }
  return out;
}

} // namespace troupe::policies::controllers
