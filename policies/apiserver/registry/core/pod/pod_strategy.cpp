#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/qos.hpp"
#include "policies/apiserver/registry/core/pod/resource_defaults.hpp"
#include <map>

namespace troupe::policies::strategy {

namespace {

using defaulting::each, defaulting::ensure_array, defaulting::object_in;

/// Validation rejects a longer label value, but only after it would have been copied for every mention of its key.
bool is_short(const json::value& label) {
  constexpr std::size_t label_bytes_max = 63;
  return label.is_string() && label.get_string().size() <= label_bytes_max;
}

/// A term that names label keys selects pods with (or without) this pod's values of them.
void merge_label_keys(json::object& term, const json::object& labels) {
  if (!term.contains("labelSelector") || !term["labelSelector"].is_object()) return;
  for (auto [list, operation] : {std::pair{"matchLabelKeys", "In"}, {"mismatchLabelKeys", "NotIn"}}) {
    auto* keys = api::array_at(term, {list});
    if (!keys) continue;
    json::array added;
    for (auto& key : *keys)
      if (auto* name = key.if_string())
        if (auto* value = labels.if_contains(*name); value && is_short(*value))
          added.push_back(json::object{{"key", *name}, {"operator", operation}, {"values", json::array{*value}}});
    auto& selector = term["labelSelector"].get_object();
    for (auto& expression : added)
      ensure_array(selector, "matchExpressions").push_back(std::move(expression));
  }
}

void merge_affinity_keys(json::object& spec, const json::object& labels) {
  auto* affinity = object_in(spec, "affinity");
  for (auto kind : {"podAffinity", "podAntiAffinity"})
    if (auto* rules = affinity ? object_in(*affinity, kind) : nullptr)
      for (auto& list : *rules)
        each(*rules, list.key(), [&](json::object& entry) {
          auto* term = entry.contains("podAffinityTerm") ? object_in(entry, "podAffinityTerm") : &entry;
          if (term) merge_label_keys(*term, labels);
        });
}

/// A writer that knows nothing of generations does not make the status forget which one it was made for.
void keep_observed_generations(json::object& status, const json::object& old) {
  constexpr std::string_view name = "observedGeneration";
  if (auto* seen = api::find(old, {"status", name}); seen && api::int_at(status, {name}) == 0) status[name] = *seen;
  auto* conditions = status.if_contains("conditions");
  auto* before = api::array_at(old, {"status", "conditions"});
  if (!conditions || !conditions->is_array() || !before) return;
  std::multimap<std::string_view, const json::value*> by_type;
  for (auto& other : *before)
    by_type.emplace(corev1::pod_condition(other).type(), &other);
  for (auto& condition : conditions->get_array()) {
    auto* object = condition.if_object();
    if (!object) continue;
    auto type = corev1::pod_condition(object).type();
    // Types may repeat: the second one of now follows the second one of before.
    const auto other = by_type.lower_bound(type);
    if (other == by_type.end() || other->first != type) continue;
    if (auto* seen = api::find(*other->second, {name}); seen && api::int_at(*object, {name}) == 0)
      (*object)[name] = *seen;
    by_type.erase(other);
  }
}

/// Unchanged values stay as they are, because a pod from an earlier release can have fewer defaults.
void complete_pod_resources(json::object& spec, const json::object& old) {
  if (api::object_or_empty(spec, {"resources"}) != api::object_or_empty(old, {"spec", "resources"}))
    defaulting::set_pod_resources(spec);
}

/// What a resize may say: the resources, and how containers take new ones. Containers that are not the same as before
/// are left for validation to complain about.
void keep_all_but_resources(json::object& body, const json::object& old) {
  auto metadata = body["metadata"];
  auto *asked = api::object_at(body, {"spec"}), *before = api::object_at(old, {"spec"});
  if (!asked || !before) return;
  auto spec = *before;
  for (auto list : {"containers", "initContainers"}) {
    auto *now = api::array_at(*asked, {list}), *was = api::array_at(*before, {list});
    if ((now ? now->size() : 0) != (was ? was->size() : 0)) return;
    for (std::size_t i = 0; now && i < now->size(); ++i) {
      auto* container = (*now)[i].if_object();
      auto* kept = spec[list].get_array()[i].if_object();
      if (!container || !kept || corev1::container(container).name() != corev1::container(kept).name()) return;
      for (auto name : {"resources", "resizePolicy"})
        take(*kept, *container, name);
    }
  }
  take(spec, *asked, "resources");
  complete_pod_resources(spec, old);
  body = old;
  body["metadata"] = std::move(metadata);
  body["spec"] = std::move(spec);
}

} // namespace

void create_pod(json::object& body, const context& ctx) {
  auto* spec = object_in(body, "spec");
  if (spec) defaulting::set_pod_resources(*spec);
  json::object status{{"phase", "Pending"}, {"qosClass", qos_class(validation::spec_of(body))}};
  if (!corev1::pod(body).spec().scheduling_gates().empty())
    status["conditions"] =
        json::array{json::object{{"type", "PodScheduled"},
                                 {"status", "False"},
                                 {"reason", "SchedulingGated"},
                                 {"message", "Scheduling is blocked due to non-empty scheduling gates"},
                                 {"lastProbeTime", nullptr},
                                 {"lastTransitionTime", api::format_time(ctx.now)}}};
  body["status"] = std::move(status);
  if (!spec) return;
  const auto& labels = validation::object_or_empty(body, {"metadata", "labels"});
  merge_affinity_keys(body["spec"].get_object(), labels);
  each(body["spec"].get_object(), "topologySpreadConstraints",
       [&](json::object& constraint) { merge_label_keys(constraint, labels); });
}

void update_pod(std::string_view subresource, json::object& body, const json::object& old, const context& ctx) {
  if (subresource == "status") {
    auto& metadata = body["metadata"].get_object();
    auto* before = api::object_at(old, {"metadata"});
    if (before) take(metadata, *before, "ownerReferences");
    auto& status = api::ensure_object(body, {"status"});
    if (auto* qos = api::find(old, {"status", "qosClass"}); qos && !status.contains("qosClass"))
      status["qosClass"] = *qos;
    keep_observed_generations(status, old);
  } else if (auto* spec = object_in(body, "spec"); spec && subresource.empty()) {
    // An old client drops the field.
    if (!spec->contains("resources")) take(*spec, validation::spec_of(old), "resources");
    complete_pod_resources(*spec, old);
  } else if (subresource == "resize") {
    keep_all_but_resources(body, old);
    keep_metadata_in_subresource(subresource, body, old, ctx);
  } else if (subresource == "ephemeralcontainers") {
    auto* added = api::find(body, {"spec", "ephemeralContainers"});
    json::value containers = added ? *added : json::value();
    auto metadata = validation::object_or_empty(body, {"metadata"});
    body = old;
    for (auto name : {"resourceVersion", "managedFields"})
      if (auto* value = metadata.if_contains(name)) api::set_at(body, {"metadata", name}, *value);
    if (containers.is_null())
      api::erase_at(body, {"spec", "ephemeralContainers"});
    else
      api::set_at(body, {"spec", "ephemeralContainers"}, std::move(containers));
  }
}

} // namespace troupe::policies::strategy
