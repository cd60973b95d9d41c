#pragma once
#include "net/certificates/certificate.hpp"
#include "policies/cluster/join/join_string.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <optional>

namespace troupe::actors::cluster {

/// Without a CA, the server is not verified, and the request must not contain a secret.
struct trust {
  std::string authority_pem{};
  std::optional<net::certificates::credential> own{};
};

/// A request to the registrar of one API server host, over a new connection.
struct cluster_request {
  policies::joining::address server;
  trust credentials;
  std::string method;
  std::string path; ///< Below "/troupe/v1/"
  std::string body;
  std::chrono::milliseconds timeout{};
};

struct cluster_response {
  int code = 0;
  std::string body;
  [[nodiscard]] bool ok() const noexcept { return code < 400; }
  /// Returns the message of a Status document, or else the start of the body.
  [[nodiscard]] std::string message() const;
};

/// What an API server reveals to unauthenticated clients.
struct cluster_info {
  std::string authority_pem;
  std::int64_t clock = 0; ///< Unix seconds
  std::string program;    ///< The release
  bool placement = false; ///< It supports component placement.
};
/// Parses the response to "GET ca". Fails unless the CA's key has `ca_hash`, so the CA is authentic whoever sent it.
[[nodiscard]] error_or<cluster_info> cluster_info_in(const error_or<cluster_response>& response,
                                                     const std::string& ca_hash);

} // namespace troupe::actors::cluster
