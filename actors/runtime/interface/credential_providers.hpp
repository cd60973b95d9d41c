#pragma once
#include "actors/runtime/interface/registry_settings.hpp"
#include "policies/api/time.hpp"
#include "policies/runtime/interface/registry_login.hpp"
#include "policies/text/error.hpp"
#include <tuple>

namespace troupe::actors::runtime {

/// Runs kubelet credential providers and caches their responses. It blocks.
/// A provider that takes more than a minute is skipped for 30 seconds. The cache has up to 4 MiB per provider.
class credential_providers {
public:
  /// The `source` of logins that a provider has issued for a ServiceAccount.
  static constexpr std::size_t account_source = 1;

  credential_providers() = default;
  credential_providers(std::vector<policies::oci::credential_provider> providers, std::string directory)
      : directory_(std::move(directory)), providers_(std::move(providers)) {}

  /// `file` is a CredentialProviderConfig, and `directory` has the binaries. An empty `file` means no providers.
  [[nodiscard]] static error_or<credential_providers> load(const std::string& file, const std::string& directory);

  /// Adds the logins for an image name without a tag. Errors are keyed by the provider's name.
  void add_logins(const std::string& image, api::time_point now, node_logins& to,
                  const policies::oci::pull_account& account = {});

  [[nodiscard]] const std::vector<policies::oci::credential_provider>& all() const { return providers_; }
  [[nodiscard]] std::size_t cached() const { return cache_.size(); }

private:
  using cache_key = std::tuple<std::string, std::string, std::string>; ///< Provider, scope and `cache_owner`
  struct cache_entry {
    policies::oci::provider_answer response{};
    api::time_point expiry{};
    std::size_t bytes = 0;
  };
  error_or<policies::oci::provider_answer> call(const policies::oci::credential_provider& provider,
                                                const std::string& image, api::time_point now,
                                                const policies::oci::pull_account& account);
  /// If the cache is full, this evicts the entries that expire first.
  void store(const cache_key& key, cache_entry entry);

  std::string directory_;
  std::vector<policies::oci::credential_provider> providers_;
  std::map<cache_key, cache_entry> cache_;
  std::map<std::string, api::time_point> backoff_until_; ///< By the name of a provider that has timed out
};

} // namespace troupe::actors::runtime
