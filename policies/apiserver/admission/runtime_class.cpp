#include "policies/api/list_index.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::admission {

namespace {

/// What the class asks of the node goes into the pod, which may not say otherwise.
outcome select_nodes(const request& req, json::object& spec, const json::object& runtime) {
  if (auto* wanted = api::object_at(runtime, {"scheduling", "nodeSelector"})) {
    auto& selector = api::ensure_object(spec, {"nodeSelector"});
    for (auto& [key, value] : *wanted) {
      auto* said = selector.if_contains(key);
      if (said && *said != value)
        return refuse(req, fmt::format("pod rejected: conflict: runtimeClass.scheduling.nodeSelector[{0}] = {1}; "
                                       "pod.spec.nodeSelector[{0}] = {2}", std::string_view(key),
                                       std::string_view(value.as_string()), std::string_view(said->as_string())));
      selector[key] = value;
    }
  }
  if (auto* more = api::array_at(runtime, {"scheduling", "tolerations"})) {
    if (!spec.contains("tolerations")) spec["tolerations"].emplace_array();
    auto& own = spec["tolerations"].as_array();
    auto known = api::semantic_set(&own);
    for (auto& toleration : *more)
      if (known.insert(api::semantic_key(toleration)).second) own.push_back(toleration);
  }
  return {};
}

} // namespace

void find_runtime_class(const request& req, references& out) {
  if (!creates(req, types::pods)) return;
  if (auto name = api::string_at(*req.object, {"spec", "runtimeClassName"}); !name.empty())
    out.push_back({types::runtime_classes, {"", std::string(name)}});
}

outcome apply_runtime_class(request& req, const lookup& view) {
  if (!creates(req, types::pods)) return {};
  auto& spec = api::ensure_object(*req.object, {"spec"});
  auto name = std::string(api::string_at(spec, {"runtimeClassName"}));
  auto* said = api::object_at(spec, {"overhead"});
  if (name.empty() && (!said || said->empty())) return {};
  auto runtime = name.empty() ? nullptr : view.find(types::runtime_classes, {"", name});
  if (!name.empty() && !runtime) return refuse(req, fmt::format("pod rejected: RuntimeClass \"{}\" not found", name));
  auto* costs = runtime ? api::object_at(runtime->body(), {"overhead", "podFixed"}) : nullptr;
  if (said && !said->empty() && !costs)
    return refuse(req, "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead");
  if (said && !said->empty() && *said != *costs)
    return refuse(req, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
  if (costs) spec["overhead"] = *costs;
  return select_nodes(req, spec, runtime->body());
}

} // namespace troupe::policies::admission
