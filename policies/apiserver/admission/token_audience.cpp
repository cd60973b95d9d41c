#include "policies/apiserver/admission/plugins.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::admission {

namespace {

/// True if a volume of the pod takes a token for that audience; an empty one is the API server.
bool takes_token_for(const json::object& pod, std::string_view audience) {
  if (auto* volumes = api::array_at(pod, {"spec", "volumes"}))
    for (auto& volume : *volumes)
      if (auto* sources = api::array_at(volume, {"projected", "sources"}))
        for (auto& source : *sources)
          if (auto* token = api::object_at(source, {"serviceAccountToken"});
              token && api::string_at(*token, {"audience"}) == audience)
            return true;
  return false;
}

std::string_view wanted_audience(const request& req) {
  auto* audiences = api::array_at(*req.object, {"spec", "audiences"});
  return audiences && !audiences->empty() && audiences->front().is_string() ? audiences->front().get_string()
                                                                            : std::string_view();
}

/// The way from a volume of the pod to its driver, as far as it is known: each object leads to the next one.
std::vector<reference> way_to_driver(const request& req, const lookup& view, const api::object& pod,
                                     const json::value& volume) {
  auto driver = [](std::string_view name) { return reference{types::drivers, {"", std::string(name)}, false}; };
  if (auto own = api::string_at(volume, {"csi", "driver"}); !own.empty()) return {driver(own)};
  std::string claim(api::string_at(volume, {"persistentVolumeClaim", "claimName"}));
  if (api::object_at(volume, {"ephemeral"})) claim = fmt::format("{}-{}", pod.name(), api::string_at(volume, {"name"}));
  if (claim.empty()) return {};
  std::vector<reference> out{{types::claims, {req.ns, claim}, false}};
  auto found = view.find(types::claims, out.back().key);
  auto name = found ? api::string_at(found->spec(), {"volumeName"}) : std::string_view();
  if (name.empty()) return out;
  out.push_back({types::volumes, {"", std::string(name)}, false});
  found = view.find(types::volumes, out.back().key);
  if (auto by = found ? api::string_at(found->spec(), {"csi", "driver"}) : std::string_view(); !by.empty())
    out.push_back(driver(by));
  return out;
}

/// True if a driver of the pod's volumes takes a token for that audience.
bool driver_takes_token_for(const request& req, const lookup& view, const api::object& pod, std::string_view audience) {
  auto* all = api::array_at(pod.spec(), {"volumes"});
  return all && std::ranges::any_of(*all, [&](auto& volume) {
           auto way = way_to_driver(req, view, pod, volume);
           auto driver = way.empty() ? nullptr : view.find(types::drivers, way.back().key);
           auto* tokens = driver ? api::array_at(driver->spec(), {"tokenRequests"}) : nullptr;
           return tokens && std::ranges::any_of(
                                *tokens, [&](auto& each) { return api::string_at(each, {"audience"}) == audience; });
         });
}

} // namespace

void find_token_takers(const request& req, const lookup& view, references& out) {
  if (!req.resource.group.empty() || req.resource.resource != "serviceaccounts" || req.subresource != "token" ||
      !req.by.name.starts_with("system:node:"))
    return;
  auto pod =
      view.find(types::pods, {req.ns, std::string(api::string_at(*req.object, {"spec", "boundObjectRef", "name"}))});
  auto* all = pod ? api::array_at(pod->spec(), {"volumes"}) : nullptr;
  if (!all || takes_token_for(pod->body(), wanted_audience(req))) return;
  for (auto& volume : *all)
    for (auto& each : way_to_driver(req, view, *pod, volume))
      out.push_back(each);
}

outcome check_token_audience(const request& req, const lookup& view, const api::object& pod) {
  auto* audiences = api::array_at(*req.object, {"spec", "audiences"});
  if (audiences && audiences->size() > 1) return refuse(req, "node may only request 0 or 1 audiences");
  auto wanted = wanted_audience(req);
  if (takes_token_for(pod.body(), wanted) || driver_takes_token_for(req, view, pod, wanted)) return {};
  constexpr std::string_view verb = "request-serviceaccounts-token-audience";
  if (!wanted.empty() && req.may && (*req.may)(verb, {"", std::string(wanted)}, req.ns, req.name)) return {};
  return refuse(req, fmt::format("audience \"{}\" not found in pod spec volume, {} is not authorized to request tokens "
                                 "for this audience",
                                 wanted, req.by.name));
}

} // namespace troupe::policies::admission
