#include "net/certificates/succession.hpp"
#include "net/certificates/openssl.hpp"
#include <algorithm>

namespace troupe::net::certificates {

bool is_successor(const std::string& authority, const std::vector<std::string>& trusted,
                  const std::vector<std::string>& successions) {
  std::vector<key_ptr> keys;
  const auto accept = [&](const x509_ptr& certificate) {
    if (key_ptr found{X509_get_pubkey(certificate.get())}) keys.push_back(std::move(found));
  };
  for (const auto& pem : trusted)
    if (const auto certificate = parse_certificate(pem)) accept(certificate);
  for (auto i = std::min(successions.size(), successions_max); i-- > 0;) {
    const auto next = parse_certificate(successions[i]);
    // Otherwise the holder of any certificate could claim to be the successor of its CA.
    if (!next || (X509_get_extension_flags(next.get()) & EXFLAG_CA) == 0) continue;
    if (std::ranges::any_of(keys, [&](const key_ptr& each) { return X509_verify(next.get(), each.get()) == 1; }))
      accept(next);
  }
  const auto candidate = parse_certificate(authority);
  const auto* claimed = candidate ? X509_get0_pubkey(candidate.get()) : nullptr;
  const bool known = claimed != nullptr && std::ranges::any_of(keys, [&](const key_ptr& each) {
                       return EVP_PKEY_eq(each.get(), claimed) == 1;
                     });
  ERR_clear_error();
  return known;
}

} // namespace troupe::net::certificates
