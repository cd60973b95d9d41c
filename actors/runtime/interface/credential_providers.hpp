#pragma once
#include "actors/runtime/interface/registry_settings.hpp"
#include "policies/api/time.hpp"
#include "policies/runtime/interface/credential_provider.hpp"

namespace troupe::actors::runtime {

/// Runs kubelet credential providers and caches their responses. It blocks.
class credential_providers {
public:
  /// `file` is a CredentialProviderConfig, and `directory` has the binaries. An empty `file` means no providers.
  [[nodiscard]] static tl::expected<credential_providers, std::string> load(const std::string& file,
                                                                            const std::string& directory);

  /// Adds the logins for an image name without a tag. Errors are keyed by the provider's name.
  void add_logins(const std::string& image, api::time_point now, node_logins& to);

  [[nodiscard]] std::size_t size() const { return providers_.size(); }
  [[nodiscard]] std::size_t cached() const { return cache_.size(); }

private:
  struct cache_entry {
    policies::oci::provider_answer response{};
    api::time_point expiry{};
  };
  tl::expected<policies::oci::provider_answer, std::string> call(const policies::oci::credential_provider& provider,
                                                                 const std::string& image, api::time_point now);

  std::string directory_;
  std::vector<policies::oci::credential_provider> providers_;
  std::map<std::pair<std::string, std::string>, cache_entry> cache_; ///< By provider and scope
};

} // namespace troupe::actors::runtime
