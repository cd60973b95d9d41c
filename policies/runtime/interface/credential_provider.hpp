#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/registry_login.hpp"
#include <cstdint>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <utility>
#include <vector>

/// Programs that know users of registries, as those of clouds: the kubelet's credential provider plugins.
namespace troupe::policies::oci {

struct credential_provider {
  std::string name;        ///< of the program
  std::string api_version; ///< that it speaks
  std::vector<std::string> images, args;
  std::vector<std::pair<std::string, std::string>> env;
  std::int64_t cache_seconds = 0; ///< where the answer says nothing
};
/// A CredentialProviderConfig. The error is a sentence.
[[nodiscard]] tl::expected<std::vector<credential_provider>, std::string>
parse_credential_providers(const api::json::object& config);

/// Whether it is asked about an image, by its name without tag.
[[nodiscard]] bool knows_image(const credential_provider& p, std::string_view image);
/// What it gets on its standard input.
[[nodiscard]] std::string provider_request(const credential_provider& p, std::string_view image);

struct provider_answer {
  std::vector<registry_login> logins;
  std::string valid_for; ///< an image, a registry, or empty: everything
  std::int64_t cache_seconds = 0;
};
[[nodiscard]] tl::expected<provider_answer, std::string>
parse_provider_answer(const credential_provider& p, std::string_view image, std::string_view output);

} // namespace troupe::policies::oci
