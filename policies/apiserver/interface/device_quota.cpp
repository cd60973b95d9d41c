#include "policies/apiserver/interface/device_quota.hpp"
#include "policies/api/devices/extended_claim.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission {

namespace {

/// Users can copy the annotation and the owner reference, so only one claim of a pod is accepted as the pod's own.
resource_amounts usage_of_owner(resourcev1::resource_claim claim, const object_finder& find, api::time_point now,
                                bool from_scheduler) {
  const auto owner =
      claim.metadata().owner_references().find_if([](auto each) { return each.controller().value_or(false); });
  if (!dra::is_extended_claim(claim) || owner.kind() != "Pod") return {};
  const auto pod = find(types::pods, {std::string(claim.ns()), std::string(owner.name())});
  if (!pod || pod->uid() != owner.uid()) return {};
  std::string expected(corev1::pod(*pod).status().extended_resource_claim_status().resource_claim_name());
  if (expected.empty()) expected = dra::extended_claim_name(*pod);
  return from_scheduler || claim.name() == expected ? usage_of(types::pods, pod->body(), now) : resource_amounts();
}

} // namespace

void add_extended_usage(resource_amounts& usage, const json::object& claim, const object_finder& find,
                        api::time_point now, bool from_scheduler) {
  resource_amounts added;
  for (const auto& [name, count] : usage) {
    if (!name.ends_with(devices_suffix)) continue;
    const auto class_name = name.substr(0, name.size() - devices_suffix.size());
    added[fmt::format("requests.{}{}", dra::class_resource_prefix, class_name)] += count;
    const auto device_class = find(dra::classes_type, {"", class_name});
    if (!device_class) continue;
    if (const auto resource = resourcev1::device_class(*device_class).spec().extended_resource_name())
      added[fmt::format("requests.{}", *resource)] += count;
  }
  auto charged = usage_of_owner(claim, find, now, from_scheduler);
  for (auto& [name, count] : added)
    if (count > charged[name]) usage[name] = count -= charged[name];
}

void find_device_quota_inputs(const request& req, const lookup& view, references& out) {
  if (req.resource != dra::claims_type || req.what != operation::create || view.list(types::quotas, req.ns).empty())
    return;
  // The claim is not validated yet. A valid one has at most 32 requests with 8 alternatives, and a count of its own.
  constexpr std::size_t entries_max = 257;
  auto usage = usage_of(req.resource, *req.object, req.now);
  if (usage.size() > entries_max) return;
  const auto record = [&](const api::group_resource& type, const api::object_key& key) {
    if (!key.name.empty()) out.push_back({type, {type == types::pods ? req.ns : "", key.name}, false});
    return api::object_ptr();
  };
  add_extended_usage(usage, *req.object, record, req.now);
}

} // namespace troupe::policies::admission
