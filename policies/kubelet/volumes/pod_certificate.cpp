#include "policies/kubelet/volumes/pod_certificate.hpp"
#include "policies/api/pod_certificates.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

constexpr std::chrono::minutes refresh_overdue_after(10);
/// A node whose clock is ahead would otherwise request certificates in a tight loop.
constexpr std::chrono::minutes refresh_interval_min(1);
constexpr std::uint64_t refresh_jitter_seconds = 300;

std::string certificate_id(corev1::volume volume, std::size_t index) {
  return fmt::format("{}/{}", volume.name(), index);
}

} // namespace

bool certificate_state::needs_request(api::time_point now) const {
  return rejection.empty() && (!credential || now >= credential->refresh_at);
}

std::string_view certificate_state::phase(api::time_point now) const {
  if (!rejection.empty()) return rejection == "Denied" ? "denied" : "failed";
  if (!credential) return "not_yet_issued";
  if (now > credential->not_after) return "expired";
  return now > credential->refresh_at + refresh_overdue_after ? "overdue_for_refresh" : "fresh";
}

bool certificate_state::observe(const api::object& current, api::time_point now, std::uint64_t random) {
  const auto decision = trust::request_state(current.body());
  const auto& status = current.status();
  if (decision == "Pending") {
    obstacle =
        fmt::format("PodCertificateRequest {} is waiting for the signer {}", current.name(), view().signer_name());
    return false;
  }
  if (decision == "Issued") {
    const auto time_at = [&](const char* field) {
      return api::parse_time(api::string_at(status, {field})).value_or(now);
    };
    const std::chrono::seconds jitter(random % refresh_jitter_seconds);
    credential = pod_credential{
        request.key, text::join(trust::certificates_in(api::string_at(status, {"certificateChain"})), ""),
        std::max(time_at("beginRefreshAt") + jitter, now + refresh_interval_min), time_at("notAfter")};
    obstacle = "the node's clock may be ahead of the signer's";
  } else {
    const auto& condition = api::list_at(status, {"conditions"}).front();
    rejection = decision;
    obstacle = fmt::format("PodCertificateRequest {} {}, reason={:?}, message={:?}", current.key().text(),
                           decision == "Denied" ? "was denied" : "failed", api::string_at(condition, {"reason"}),
                           api::string_at(condition, {"message"}).substr(0, 512));
  }
  request = {};
  return true;
}

std::vector<certificate_state> certificates_needed(corev1::pod pod) {
  std::vector<certificate_state> out;
  for (const auto volume : pod.spec().volumes()) {
    const auto sources = volume.projected().sources();
    for (std::size_t i = 0; i < sources.size() && out.size() < pod_certificates_max; ++i)
      if (const auto source = sources[i].pod_certificate())
        out.push_back({certificate_id(volume, i), api::json::object(source.document(), api::json::storage_ptr())});
  }
  return out;
}

api::json::object certificate_request(corev1::pod pod, const certificate_state& state, std::string_view account_uid,
                                      std::string_view node_uid) {
  using api::json::object;
  const auto source = state.view();
  object spec{{"signerName", source.signer_name()},
              {"podName", pod.name()},
              {"podUID", pod.uid()},
              {"serviceAccountName", service_account_of(pod)},
              {"serviceAccountUID", account_uid},
              {"nodeName", pod.spec().node_name()},
              {"nodeUID", node_uid},
              {"stubPKCS10Request", text::encode_base64(state.request.stub)}};
  if (const auto seconds = source.max_expiration_seconds()) spec["maxExpirationSeconds"] = *seconds;
  if (!source.user_annotations().empty()) spec["unverifiedUserAnnotations"] = source.user_annotations().document();
  api::json::array owners;
  owners.push_back(object{{"apiVersion", "v1"}, {"kind", "Pod"}, {"name", pod.name()}, {"uid", pod.uid()}});
  return {{"apiVersion", "certificates.k8s.io/v1"},
          {"kind", "PodCertificateRequest"},
          {"metadata", object{{"name", state.request.name}, {"namespace", pod.ns()}, {"ownerReferences", owners}}},
          {"spec", std::move(spec)}};
}

error_or<> fill_pod_certificates(volume_files& files, corev1::volume volume,
                                 std::span<const certificate_state> states) {
  const auto fill = [&](std::string_view path, std::string bytes) {
    if (!path.empty()) files[clean_path(path)].bytes = std::move(bytes);
  };
  const auto sources = volume.projected().sources();
  for (std::size_t i = 0; i < sources.size(); ++i) {
    const auto source = sources[i].pod_certificate();
    if (!source) continue;
    const auto state = std::ranges::find(states, certificate_id(volume, i), &certificate_state::id);
    if (state == states.end())
      return failure(fmt::format("a pod can have at most {} podCertificate sources", pod_certificates_max));
    const auto& credential = state->credential;
    if (!credential) return tl::unexpected(state->obstacle);
    fill(source.credential_bundle_path(), credential->key + credential->chain);
    fill(source.key_path(), credential->key);
    fill(source.certificate_chain_path(), credential->chain);
  }
  return {};
}

certificate_warning refresh_warning(std::span<const certificate_state> states, api::time_point now,
                                    api::duration uptime) {
  certificate_warning out;
  for (const auto& state : states) {
    const auto& credential = state.credential;
    if (credential && now > credential->not_after)
      return {"CertificateExpired", fmt::format("PodCertificate {} expired at {}: {}", state.id,
                                                api::format_time(credential->not_after), state.obstacle)};
    if (!state.rejection.empty() || (credential ? now - credential->refresh_at : uptime) > refresh_overdue_after)
      out = {"CertificateOverdueForRefresh",
             fmt::format("PodCertificate {} is not refreshed: {}", state.id, state.obstacle)};
  }
  return out;
}

} // namespace troupe::policies::node
