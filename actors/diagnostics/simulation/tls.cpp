#include "actors/diagnostics/simulation/tls.hpp"
#include "net/certificates/succession.hpp"
#include "policies/api/trust_anchors.hpp"

namespace troupe::actors::simulation {

bool tls_verifier::accepts(const std::string& trusted, const std::string& certificate, api::time_point now,
                           net::certificates::purpose use) {
  const auto [result, is_new] =
      results_.try_emplace({certificate, trusted, std::chrono::floor<std::chrono::hours>(now)});
  if (is_new) result->second = net::certificates::verify(certificate, trusted, use, now).has_value();
  return result->second;
}

bool tls_verifier::accepts_api_server(const std::string& trusted, const cluster::pki& server, api::time_point now) {
  return trusted.empty() || accepts(trusted, server.server.certificate_pem, now, net::certificates::purpose::server) ||
         (!server.ring.cross_certificates.empty() &&
          net::certificates::is_successor(server.authority.certificate_pem, policies::trust::certificates_in(trusted),
                                          server.ring.cross_certificates));
}

const net::certificates::certificate_facts& tls_verifier::facts_of(const std::string& certificate) {
  if (!facts_.contains(certificate)) facts_[certificate] = net::certificates::inspect(certificate).value();
  return facts_.at(certificate);
}

} // namespace troupe::actors::simulation
