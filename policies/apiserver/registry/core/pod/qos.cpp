#include "policies/api/quantity.hpp"
#include "policies/apiserver/registry/core/pod/qos.hpp"
#include <map>

namespace troupe::policies::strategy {

namespace json = api::json;

namespace {

using totals = std::map<std::string_view, api::quantity>;

/// Adds the amounts above zero of CPU and memory; true if both are there. `owner`: a container, or a pod's spec.
bool add(const json::value& owner, std::string_view list, totals& sum) {
  int found = 0;
  for (std::string_view name : {"cpu", "memory"}) {
    auto amount = api::quantity::parse(api::string_at(owner, {"resources", list, name}));
    if (!amount || amount->zero() || amount->negative()) continue;
    sum[name] += *amount;
    ++found;
  }
  return found == 2;
}

} // namespace

std::string_view qos_class(const json::object& pod_spec) {
  totals requests, limits;
  bool all_limited = true;
  auto count = [&](const json::value& owner) {
    add(owner, "requests", requests);
    all_limited &= add(owner, "limits", limits);
  };
  // Amounts of the pod as a whole decide alone.
  const auto& whole = api::object_or_empty(pod_spec, {"resources"});
  if (!api::object_or_empty(whole, {"requests"}).empty() || !api::object_or_empty(whole, {"limits"}).empty())
    count(json::object{{"resources", whole}});
  else
    for (auto list : {"containers", "initContainers"})
      for (auto& container : api::list_at(pod_spec, {list}))
        count(container);
  if (requests.empty() && limits.empty()) return "BestEffort";
  if (all_limited && requests == limits) return "Guaranteed";
  return "Burstable";
}

} // namespace troupe::policies::strategy
