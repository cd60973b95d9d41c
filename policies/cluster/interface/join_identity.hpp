#pragma once
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::joining {

/// What a cluster is beside its store. Who starts it from a backup needs all of it: without the keys no certificate,
/// kubeconfig or token that was given out before counts any more.
struct cluster_identity {
  cluster_settings settings;
  std::string program;                            ///< version of whoever wrote this
  std::string authority;                          ///< the CA's certificate, PEM
  std::string authority_key, service_account_key; ///< PEM; both empty if they were left out
  std::vector<std::uint32_t> omitted_shards{};    ///< The backup lacks their objects.
  [[nodiscard]] bool has_keys() const noexcept { return !authority_key.empty(); }
  bool operator==(const cluster_identity&) const = default;
};

/// JSON with a format version.
[[nodiscard]] std::string encode(const cluster_identity& c);
/// Takes any input; the error is a sentence.
[[nodiscard]] error_or<cluster_identity> decode_cluster_identity(std::string_view text);

} // namespace troupe::policies::joining
