#include "policies/api/list_at.hpp"
#include "policies/apiserver/strategy/kinds.hpp"
#include <algorithm>
#include <set>

/// Devices and claims for them.
namespace troupe::policies::strategy {

namespace {

auto device_identity(const json::value& device) {
  return std::tuple(api::string_at(device, {"driver"}), api::string_at(device, {"pool"}),
                    api::string_at(device, {"device"}), api::string_at(device, {"shareID"}));
}

} // namespace

void update_resource_claim(std::string_view subresource, json::object& body, const json::object&, const context&) {
  if (subresource != "status") return;
  auto* status = api::object_at(body, {"status"});
  auto* devices = status ? api::array_at(*status, {"devices"}) : nullptr;
  if (!devices) return;
  // What a driver said of a device means nothing once the device is given back.
  std::set<decltype(device_identity({}))> allocated;
  for (auto& result : api::list_at(*status, {"allocation", "devices", "results"}))
    allocated.insert(device_identity(result));
  json::array kept;
  for (auto& device : *devices)
    if (allocated.contains(device_identity(device))) kept.push_back(device);
  if (kept.size() == devices->size()) return;
  auto& own = body["status"].get_object();
  if (kept.empty())
    own.erase("devices");
  else
    own["devices"] = std::move(kept);
}

void create_resource_slice(json::object& body, const context& ctx) {
  auto* spec = body.contains("spec") ? body["spec"].if_object() : nullptr;
  auto* devices = spec && spec->contains("devices") ? (*spec)["devices"].if_array() : nullptr;
  if (!devices) return;
  for (auto& device : *devices) {
    auto* own = device.if_object();
    auto* taints = own && own->contains("taints") ? (*own)["taints"].if_array() : nullptr;
    if (!taints) continue;
    for (auto& taint : *taints)
      if (auto* one = taint.if_object(); one && api::string_at(*one, {"timeAdded"}).empty())
        (*one)["timeAdded"] = api::format_time(ctx.now);
  }
}

void update_resource_slice(std::string_view, json::object& body, const json::object&, const context& ctx) {
  create_resource_slice(body, ctx);
}

} // namespace troupe::policies::strategy
