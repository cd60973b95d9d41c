#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/apiserver/defaulting/kinds.hpp"

namespace troupe::policies::defaulting {

namespace {

/// One device is enough for who does not say how many.
void set_wanted_devices(json::object& request) {
  fill_blank(request, "allocationMode", "ExactCount");
  if (api::string_at(request, {"allocationMode"}) == "ExactCount") fill_zero(request, "count", 1);
  each(request, "tolerations", [](json::object& toleration) { fill_blank(toleration, "operator", "Equal"); });
}

} // namespace

void set_resource_claim(json::object& body) {
  auto* spec = object_in(body, "spec");
  auto* devices = spec ? object_in(*spec, "devices") : nullptr;
  if (!devices) return;
  each(*devices, "requests", [](json::object& request) {
    if (auto* exactly = object_in(request, "exactly")) set_wanted_devices(*exactly);
    each(request, "firstAvailable", set_wanted_devices);
  });
}

void set_resource_claim_template(json::object& body) {
  if (auto* spec = object_in(body, "spec")) set_resource_claim(*spec);
}

void set_resource_slice(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  each(*spec, "devices", [](json::object& device) {
    auto* mappings = object_in(device, "nodeAllocatableResourceMappings");
    if (!mappings) return;
    for (auto& member : *mappings)
      if (auto* mapping = member.value().if_object()) fill_absent(*mapping, "allocationMultiplier", "1");
  });
}

} // namespace troupe::policies::defaulting
