#pragma once
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/environment.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::node {

struct volume_file {
  std::string bytes;
  std::uint32_t mode = 0644;
  std::int64_t owner = -1; ///< user ID; -1: the kubelet's own
  friend bool operator==(const volume_file&, const volume_file&) = default;
};
/// Files of a volume by their path below its root.
using volume_files = std::map<std::string, volume_file>;

/// A service account token that a volume needs.
struct token_need {
  std::string audience;            ///< empty: the API server's
  std::int64_t expiration_seconds = 3600;
  auto operator<=>(const token_need&) const = default;
};
/// Tokens at hand.
using token_table = std::map<token_need, std::string>;

/// The tokens that the projected volumes of a pod need, each once.
[[nodiscard]] std::vector<token_need> tokens_needed(corev1::pod pod);
[[nodiscard]] std::string service_account_of(corev1::pod pod);
/// Body of a TokenRequest (authentication.k8s.io/v1), bound to the pod.
[[nodiscard]] api::json::object token_request(corev1::pod pod, const token_need& need);
/// When a token is fetched again: at 80 % of its life, or after a day less a quarter of an hour at most.
[[nodiscard]] api::time_point token_refresh_time(api::time_point issued, api::time_point expires);

/// Bytes of all configMap, secret, downwardAPI and projected volumes of a pod. They are held in memory while they are
/// written, and a small pod can name one large key thousands of times.
inline constexpr std::size_t volume_content_max = 128 << 20;
inline constexpr std::string_view volume_content_error =
    "the files in the volumes of the pod exceed 128 MiB or an eighth of the node's memory budget";
/// How much of that limit one file uses.
[[nodiscard]] inline std::size_t cost_of_file(std::string_view path, std::string_view bytes) {
  constexpr std::size_t overhead = 256;
  return path.size() + bytes.size() + overhead;
}

/// Content of a configMap, secret, downwardAPI or projected volume. The error is the text behind
/// `MountVolume.SetUp failed for volume "v" : `.
[[nodiscard]] error_or<volume_files> volume_content(corev1::pod pod, corev1::volume volume, const object_source& source,
                                                    const pod_facts& facts, const token_table& tokens,
                                                    std::size_t bytes_max = volume_content_max);

/// Decodes the `data` of a Secret. A value that is not base64 becomes empty.
[[nodiscard]] std::map<std::string, std::string> secret_data(corev1::secret secret);

/// Whether volume_content applies to it.
[[nodiscard]] bool has_content(corev1::volume volume);

/// How a content volume changes without readers seeing a mixture (Kubernetes' AtomicWriter): the files lie in a
/// directory of their own, "..data" is a link to it that is replaced by rename, and each top name is a link to
/// "..data/<name>".
struct atomic_write {
  std::string directory; ///< name of the new one: "..2026_11_22_16_00_00.123456000"
};

/// The steps from the files that are there to those that shall be; empty if they are equal.
[[nodiscard]] std::optional<atomic_write> plan_atomic_write(const volume_files& present, const volume_files& wanted,
                                                            bool first, api::time_point now);

} // namespace troupe::policies::node
