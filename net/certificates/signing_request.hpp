#pragma once
#include "net/certificates/certificate.hpp"
#include <string>
#include <string_view>

namespace troupe::net::certificates {

/// A request to sign (PKCS#10, RFC 2986) in PEM. Its signature proves that the sender holds the key; who the sender may
/// be is for the signer to say.
[[nodiscard]] error_or<std::string> make_signing_request(const key& holder, const std::string& common_name,
                                                         const std::vector<std::string>& organizations = {});

/// The public key of a request whose signature is by that very key; P-256 and RSA of 2048 bits or more. At most 16 KiB
/// are read.
[[nodiscard]] error_or<key> verify_signing_request(std::string_view pem);

/// What a request asks for besides.
struct request_facts {
  std::string common_name;
  std::vector<std::string> organizations, dns_names, ip_addresses;
  std::size_t email_addresses = 0, uris = 0;
};
[[nodiscard]] error_or<request_facts> inspect_signing_request(std::string_view pem);

/// What a certificate may be used for, as OpenSSL writes it: "digitalSignature,keyEncipherment" and "clientAuth".
struct key_use {
  std::string usages, extended;
};
/// A certificate with the subject and the alternative names of the request, whatever they are: who calls this has
/// looked at them. Never one of an authority.
[[nodiscard]] error_or<std::string> sign_request(const credential& authority, std::string_view pem, const key_use& use,
                                                 const validity& when, const random_source& random);

} // namespace troupe::net::certificates
