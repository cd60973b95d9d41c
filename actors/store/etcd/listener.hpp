#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>

namespace troupe::actors::etcd {

struct endpoint {
  std::string host;
  std::uint16_t port = 0;
  bool operator==(const endpoint&) const = default;
};
/// Parses HOST:PORT.
[[nodiscard]] error_or<endpoint> parse_endpoint(const std::string& text);

/// Whether the certificate belongs to `system:masters`, whose members can also change everything through the API.
[[nodiscard]] bool is_master(const std::string& certificate_pem);

} // namespace troupe::actors::etcd
