#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

namespace troupe::policies::cloud {

/// What `--cloud-provider` takes beside a URL. `external`: a node waits to be initialized, by whomever.
inline constexpr std::string_view builtin_provider = "builtin", no_provider = "none", external_provider = "external";

/// Where a provider in another process listens.
struct provider_url {
  bool tls = true;
  std::string host;
  std::uint16_t port = 443;
  std::string path; ///< empty, or with a slash in front and none behind
};

/// "https://host[:port][/path]". Answers decide about addresses and delete nodes, so "http://" is for loopback alone.
[[nodiscard]] tl::expected<provider_url, std::string> parse_provider_url(std::string_view text);

} // namespace troupe::policies::cloud
