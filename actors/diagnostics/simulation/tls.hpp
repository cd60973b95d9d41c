#pragma once
#include "actors/cluster/lifecycle/pki.hpp"
#include "policies/framework/identity.hpp"
#include <map>

namespace troupe::actors::simulation {

/// Verifies certificates as a TLS handshake does. It remembers the results, because parsing is slow.
class tls_verifier {
public:
  [[nodiscard]] bool accepts(const std::string& trusted, const std::string& certificate, api::time_point now,
                             net::certificates::purpose use = net::certificates::purpose::client);
  /// An API server also presents its cross certificates. A client without a CA accepts any server.
  [[nodiscard]] bool accepts_api_server(const std::string& trusted, const cluster::pki& server, api::time_point now);
  /// The certificate must have been accepted.
  [[nodiscard]] const net::certificates::certificate_facts& facts_of(const std::string& certificate);

private:
  std::map<std::tuple<std::string, std::string, api::time_point>, bool> results_;
  std::map<std::string, net::certificates::certificate_facts> facts_;
};

} // namespace troupe::actors::simulation
