#include "policies/api/views/resource_v1.hpp"
#include "policies/apiserver/fields/resource_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/apiserver/registry/resource/resource_claim/device_claim.hpp"
#include <set>

namespace troupe::policies::kinds {

namespace {

/// One device is enough for who does not say how many.
void set_wanted_devices(json::object& request) {
  fill_blank(request, "allocationMode", "ExactCount");
  if (resourcev1::exact_device_request(request).allocation_mode() == "ExactCount") fill_zero(request, "count", 1);
  each(request, "tolerations", [](json::object& toleration) { fill_blank(toleration, "operator", "Equal"); });
}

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

auto device_identity(const auto& device) {
  return std::tuple(device.driver(), device.pool(), device.device(), device.share_id().value_or(""));
}

void update_resource_claim(std::string_view subresource, json::object& body, const json::object& old,
                           const context& ctx) {
  if (subresource != "status") return;
  keep_metadata_in_subresource(subresource, body, old, ctx);
  auto* devices = resourcev1::resource_claim_field(body).status().devices().if_array();
  if (!devices) return;
  // Drop the status of devices that this update releases. Validation rejects that of other unallocated devices.
  std::set<decltype(device_identity(resourcev1::allocated_device_status()))> released;
  for (const auto result : resourcev1::resource_claim(old).status().allocation().devices().results())
    released.insert(device_identity(result));
  for (const auto result : resourcev1::resource_claim(body).status().allocation().devices().results())
    released.erase(device_identity(result));
  json::array kept;
  for (auto& device : *devices)
    if (!released.contains(device_identity(resourcev1::allocated_device_status(device.if_object()))))
      kept.push_back(device);
  if (kept.size() == devices->size()) return;
  auto& own = body["status"].get_object();
  if (kept.empty())
    own.erase("devices");
  else
    own["devices"] = std::move(kept);
}

json::value claim_state(const row& r) {
  bool deleted = find(r.body, {"metadata", "deletionTimestamp"});
  std::string out = deleted ? "deleted" : "";
  if (!resourcev1::resource_claim(r.body).status().allocation()) return json::value(deleted ? out : "pending");
  out += deleted ? ",allocated" : "allocated";
  if (has_items(r.body, {"status", "reservedFor"})) out += ",reserved";
  return json::value(out);
}

constexpr column device_claim_columns[] = {
    name_column,
    {"State", "string", "", 0, "Allocation state of the claim.", claim_state},
    age_column,
};

} // namespace

kind resource_claim_kind() {
  return {.defaults = set_resource_claim,
          .valid = {.always = check_resource_claim,
                    .update = check_resource_claim_update,
                    .status = check_resource_claim_status},
          .prepare = {.update = update_resource_claim},
          .columns = table_columns<device_claim_columns>};
}

kind resource_claim_template_kind() {
  return {.defaults = set_resource_claim_template,
          .valid = {.always = check_resource_claim_template, .update = check_resource_claim_template_update},
          .columns = table_columns<name_and_age>};
}

} // namespace troupe::policies::kinds
