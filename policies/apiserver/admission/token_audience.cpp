#include "policies/api/views/authentication_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission {

namespace {

/// Whether a volume of the pod projects a token for the audience. An empty audience is the API server.
bool takes_token_for(corev1::pod pod, std::string_view audience) {
  for (const auto volume : pod.spec().volumes())
    for (const auto source : volume.projected().sources())
      if (const auto token = source.service_account_token(); token && token.audience() == audience) return true;
  return false;
}

authenticationv1::token_request_spec token_spec(const request& req) {
  return authenticationv1::token_request(req.object).spec();
}

/// The way from a volume of the pod to its driver, as far as it is known: each object leads to the next one.
std::vector<reference> way_to_driver(const request& req, const lookup& view, corev1::pod pod, corev1::volume volume) {
  auto driver = [](std::string_view name) { return reference{types::drivers, {"", std::string(name)}, false}; };
  if (auto own = volume.csi().driver(); !own.empty()) return {driver(own)};
  std::string claim(volume.persistent_volume_claim().claim_name());
  if (volume.ephemeral()) claim = fmt::format("{}-{}", pod.name(), volume.name());
  if (claim.empty()) return {};
  std::vector<reference> out{{types::claims, {req.ns, claim}, false}};
  auto found = view.find(types::claims, out.back().key);
  auto name = found ? corev1::persistent_volume_claim(*found).spec().volume_name() : std::string_view();
  if (name.empty()) return out;
  out.push_back({types::volumes, {"", std::string(name)}, false});
  found = view.find(types::volumes, out.back().key);
  if (auto by = found ? corev1::persistent_volume(*found).spec().csi().driver() : std::string_view(); !by.empty())
    out.push_back(driver(by));
  return out;
}

/// Whether a CSI driver of the pod's volumes requests a token for the audience.
bool driver_takes_token_for(const request& req, const lookup& view, corev1::pod pod, std::string_view audience) {
  for (const auto volume : pod.spec().volumes()) {
    const auto way = way_to_driver(req, view, pod, volume);
    if (const auto driver = way.empty() ? nullptr : view.find(types::drivers, way.back().key))
      for (const auto token : storagev1::csi_driver(*driver).spec().token_requests())
        if (token.audience() == audience) return true;
  }
  return false;
}

} // namespace

void find_token_takers(const request& req, const lookup& view, references& out) {
  if (!is_about(req, types::service_accounts, "token") || !req.by.name.starts_with("system:node:")) return;
  const auto pod = view.find(types::pods, {req.ns, std::string(token_spec(req).bound_object_ref().name())});
  if (!pod || takes_token_for(*pod, token_spec(req).audiences()[0])) return;
  for (const auto volume : corev1::pod(*pod).spec().volumes())
    for (auto& each : way_to_driver(req, view, *pod, volume))
      out.push_back(each);
}

outcome check_token_audience(const request& req, const lookup& view, const api::object& pod) {
  const auto audiences = token_spec(req).audiences();
  if (audiences.size() > 1) return refuse(req, "node may only request 0 or 1 audiences");
  auto wanted = audiences[0];
  if (takes_token_for(pod.body(), wanted) || driver_takes_token_for(req, view, pod, wanted)) return {};
  constexpr std::string_view verb = "request-serviceaccounts-token-audience";
  if (!wanted.empty() && req.may && (*req.may)(verb, {"", std::string(wanted)}, req.ns, req.name)) return {};
  return refuse(req, fmt::format("audience \"{}\" not found in pod spec volume, {} is not authorized to request tokens "
                                 "for this audience",
                                 wanted, req.by.name));
}

} // namespace troupe::policies::admission
