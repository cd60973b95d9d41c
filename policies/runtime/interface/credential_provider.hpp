#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/registry_login.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Programs that know users of registries, as those of clouds: the kubelet's credential provider plugins.
namespace troupe::policies::oci {

/// The `tokenAttributes` of a provider that receives the ServiceAccount token of a pod.
struct token_attributes {
  std::string audience{};
  bool caches_by_token = false; ///< Otherwise the pods of a ServiceAccount share responses.
  bool requires_account = false;
  std::vector<std::string> required_annotations{}, optional_annotations{};
};

/// What one provider receives about a pod's ServiceAccount.
struct provider_token {
  std::string token{};
  std::map<std::string, std::string> annotations{};
};

/// The ServiceAccount for which an image is pulled. Without a name, the node itself pulls the image.
struct pull_account {
  std::string ns{}, name{}, uid{};
  std::map<std::string, provider_token> tokens{}; ///< By provider. One that needs a token and has none does not run.
};

struct credential_provider {
  std::string name;        ///< of the program
  std::string api_version; ///< that it speaks
  std::vector<std::string> images, args;
  std::vector<std::pair<std::string, std::string>> env;
  std::int64_t cache_seconds = 0; ///< where the answer says nothing
  std::optional<token_attributes> token{};
};
/// A CredentialProviderConfig. The error is a sentence.
[[nodiscard]] error_or<std::vector<credential_provider>> parse_credential_providers(const api::json::object& config);

/// Whether it is asked about an image, by its name without tag.
[[nodiscard]] bool knows_image(const credential_provider& p, std::string_view image);
/// Returns the annotations of a ServiceAccount that a provider receives. The error is a missing required key.
[[nodiscard]] error_or<std::map<std::string, std::string>>
provider_annotations(const token_attributes& attributes, const api::json::object& service_account);
/// Whether the provider runs for this ServiceAccount, or for the lack of one.
[[nodiscard]] bool serves_account(const credential_provider& p, const pull_account& account);
/// Returns null if the provider receives no token.
[[nodiscard]] const provider_token* token_for(const credential_provider& p, const pull_account& account);
/// Pulls share cached responses only if this value is equal. It is empty if the provider receives no token.
[[nodiscard]] std::string cache_owner(const credential_provider& p, const pull_account& account);
/// Returns the provider's standard input.
[[nodiscard]] std::string provider_request(const credential_provider& p, std::string_view image,
                                           const provider_token* sent = nullptr);

struct provider_answer {
  std::vector<registry_login> logins;
  std::string valid_for; ///< an image, a registry, or empty: everything
  std::int64_t cache_seconds = 0;
};
[[nodiscard]] error_or<provider_answer> parse_provider_answer(const credential_provider& p, std::string_view image,
                                                              std::string_view output,
                                                              const provider_token* sent = nullptr);

} // namespace troupe::policies::oci
