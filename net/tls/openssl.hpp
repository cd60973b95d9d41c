#pragma once
#include <memory>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string>
#include <string_view>
#include <vector>

/// Helpers for OpenSSL's C API. Include this header only from source files.
namespace troupe::net::tls {

template <auto Free> struct releaser {
  template <class T> void operator()(T* p) const noexcept { Free(p); }
};
using bio_ptr = std::unique_ptr<BIO, releaser<BIO_free_all>>;
using x509_ptr = std::unique_ptr<X509, releaser<X509_free>>;
using key_ptr = std::unique_ptr<EVP_PKEY, releaser<EVP_PKEY_free>>;
using number_ptr = std::unique_ptr<BIGNUM, releaser<BN_free>>;
using names_ptr = std::unique_ptr<GENERAL_NAMES, releaser<GENERAL_NAMES_free>>;

/// The oldest reason in OpenSSL's error queue of this thread, which is emptied; "unknown error" if there is none.
[[nodiscard]] std::string take_error();

/// Pass this to every PEM reader. OpenSSL's default waits for a passphrase on the terminal or on standard input.
inline int no_passphrase(char*, int, int, void*) { return -1; }

[[nodiscard]] bio_ptr reader(std::string_view text);
[[nodiscard]] bio_ptr writer();
[[nodiscard]] std::string written(BIO* out);
[[nodiscard]] std::string to_pem(X509* certificate);
/// Returns the first private key, or null.
[[nodiscard]] key_ptr parse_private_key(std::string_view pem);

/// Returns the last common name, or an empty string.
[[nodiscard]] std::string common_name_of(const X509_NAME* name);
[[nodiscard]] std::vector<std::string> organizations_of(const X509_NAME* name);
/// Returns null if the certificate has no subject alternative names.
[[nodiscard]] names_ptr alternative_names(X509* certificate);
/// Returns the bytes of the names of one type, GEN_DNS or GEN_IPADD.
[[nodiscard]] std::vector<std::string> names_of_type(const names_ptr& names, int type);

} // namespace troupe::net::tls
