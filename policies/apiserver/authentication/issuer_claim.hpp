#pragma once
#include <string_view>

namespace troupe::policies::authentication {

/// The issuer URL that a token's `iss` claim names. Google sometimes omits the scheme, and Kubernetes accepts that.
[[nodiscard]] constexpr std::string_view issuer_url_of(std::string_view iss) {
  return iss == "accounts.google.com" ? "https://accounts.google.com" : iss;
}

} // namespace troupe::policies::authentication
