#include "policies/api/devices/held_claim.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::dra {

namespace {

json::array list_of_names(const std::set<std::string>& names) { return json::array(names.begin(), names.end()); }

std::set<std::string> names_at(const json::value& in, std::string_view member) {
  const auto names = api::strings_at(in, {member});
  return {names.begin(), names.end()};
}

} // namespace

bool held_claim::prepared_device::serves(std::string_view wanted) const {
  // Containers name a request, whichever of its alternatives was met.
  const auto matches = [&](std::string_view request) { return request.substr(0, request.find('/')) == wanted; };
  return wanted.empty() || requests.empty() || std::ranges::any_of(requests, matches);
}

json::object held_claim::document() const {
  json::object out{{"namespace", ns}, {"name", name}, {"uid", uid}, {"prepared", prepared}};
  out["drivers"] = list_of_names(drivers);
  out["pods"] = list_of_names(pods);
  auto& list = out["devices"].emplace_array();
  for (auto& each : devices) {
    auto& entry = list.emplace_back(json::object()).get_object();
    entry["requests"] = list_of_names(each.requests);
    entry["cdiDevices"] = list_of_names(each.cdi_devices);
    entry.insert({{"driver", each.driver}, {"pool", each.pool}, {"name", each.name}, {"shareID", each.share_id}});
  }
  return out;
}

held_claim held_claim::read(const json::value& document) {
  auto text = [&](std::string_view member) { return std::string(api::string_at(document, {member})); };
  held_claim out{text("namespace"),
                 text("name"),
                 text("uid"),
                 names_at(document, "drivers"),
                 names_at(document, "pods"),
                 api::bool_at(document, {"prepared"})};
  for (auto& each : api::list_at(document, {"devices"})) {
    const auto field = [&](std::string_view member) { return std::string(api::string_at(each, {member})); };
    out.devices.push_back({names_at(each, "requests"), names_at(each, "cdiDevices"), field("driver"), field("pool"),
                           field("name"), field("shareID")});
  }
  return out;
}

error_or<held_claim> hold(const api::object& pod, const pod_claim& entry, const api::object& claim) {
  if (auto owned = check_claim_owner(pod, entry, claim); !owned) return failure(owned.error());
  const auto allocation = allocation_of(claim);
  if (!allocation || !is_reserved_for(claim, pod.uid()))
    return tl::unexpected(fmt::format("pod {} ({}) is not allowed to use ResourceClaim {} ({})", pod.name(), pod.uid(),
                                      claim.name(), claim.uid()));
  held_claim out{std::string(claim.ns()), std::string(claim.name()), std::string(claim.uid())};
  for (const auto result : allocation.devices().results())
    out.drivers.emplace(result.driver());
  out.pods.insert(std::string(pod.uid()));
  return out;
}

std::set<std::string> cdi_devices_of(const std::vector<std::string_view>& requests, const held_claim& held) {
  std::set<std::string> out;
  for (const auto wanted : requests)
    for (auto& each : held.devices)
      if (each.serves(wanted)) out.insert(each.cdi_devices.begin(), each.cdi_devices.end());
  return out;
}

} // namespace troupe::policies::dra
