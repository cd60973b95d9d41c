#pragma once
#include "net/certificates/certificate.hpp"
#include "net/tls/openssl.hpp"

/// OpenSSL helpers that only the sources in this directory use.
namespace troupe::net::certificates {

using tls::key_ptr, tls::names_ptr, tls::number_ptr, tls::releaser, tls::x509_ptr;
using tls::no_passphrase, tls::reader, tls::to_pem, tls::writer, tls::written;
using digest_ptr = std::unique_ptr<EVP_MD_CTX, releaser<EVP_MD_CTX_free>>;

/// Appends OpenSSL's reason to `action`, and clears its error queue.
tl::unexpected<error> crypto_failure(std::string action, error_code code = error_code::unknown);
/// Returns the first certificate, or null.
x509_ptr parse_certificate(std::string_view pem);

/// Clocks of other machines may be behind by this much.
inline constexpr std::chrono::seconds clock_skew = std::chrono::minutes(5);

/// Sets the version, the serial number, the key and the validity, which begins `backdating` before `when.now`.
bool prepare(X509* certificate, const key& subject, const validity& when, const random_source& random,
             std::chrono::seconds backdating = clock_skew);
/// `value` as in OpenSSL's configuration: nothing that comes from outside.
bool add_extension(X509* certificate, X509* issuer, int kind, const std::string& value);
bool add_name(X509_NAME* name, int kind, const std::string& value);

} // namespace troupe::net::certificates
