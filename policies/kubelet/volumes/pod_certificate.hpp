#pragma once
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <span>

namespace troupe::policies::node {

/// Bounds the keys, chains and requests of one pod.
inline constexpr std::size_t pod_certificates_max = 64;

struct pod_credential {
  std::string key{}, chain{}; ///< PEM
  api::time_point refresh_at{}, not_after{};
};

/// The state of one `podCertificate` source.
struct certificate_state {
  std::string id{};           ///< "VOLUME/INDEX"
  api::json::object source{}; ///< A PodCertificateProjection
  std::optional<pod_credential> credential{};
  std::string rejection{}; ///< "Denied" or "Failed". As in Kubernetes, no further request follows.
  std::string obstacle = "the PodCertificateRequest is not created yet"; ///< Why the next certificate is missing

  /// The request in progress. It keeps its name and key in retries, because a failed call may have created it.
  struct attempt {
    std::string name{}, key{}, stub{};
    bool created = false;
  } request{};

  [[nodiscard]] corev1::pod_certificate_projection view() const { return corev1::pod_certificate_projection(source); }
  [[nodiscard]] bool needs_request(api::time_point now) const;
  /// Returns the `state` label of kubelet_podcertificate_states.
  [[nodiscard]] std::string_view phase(api::time_point now) const;
  /// Applies the current version of the request. Returns whether the signer has decided.
  bool observe(const api::object& current, api::time_point now, std::uint64_t random);
};

/// Returns the initial state of the first `pod_certificates_max` sources.
[[nodiscard]] std::vector<certificate_state> certificates_needed(corev1::pod pod);
[[nodiscard]] api::json::object certificate_request(corev1::pod pod, const certificate_state& state,
                                                    std::string_view account_uid, std::string_view node_uid);

/// Fills the files of the volume's `podCertificate` sources, which `volume_content` leaves empty.
[[nodiscard]] error_or<> fill_pod_certificates(volume_files& files, corev1::volume volume,
                                               std::span<const certificate_state> states);

struct certificate_warning {
  std::string reason{}, message{}; ///< Both are empty if all certificates are current.
};
/// Returns the most urgent warning for a pod that has its files. A source without a credential has the files of an
/// earlier kubelet, and has been due for `uptime`.
[[nodiscard]] certificate_warning refresh_warning(std::span<const certificate_state> states, api::time_point now,
                                                  api::duration uptime);

} // namespace troupe::policies::node
