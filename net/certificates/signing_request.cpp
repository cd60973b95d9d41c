#include "net/certificates/signing_request.hpp"
#include "net/certificates/openssl.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>

namespace troupe::net::certificates {

namespace {

constexpr std::size_t request_max = 16 * 1024;
using request_ptr = std::unique_ptr<X509_REQ, releaser<X509_REQ_free>>;

void free_extensions(STACK_OF(X509_EXTENSION) * all) { sk_X509_EXTENSION_pop_free(all, X509_EXTENSION_free); }
using extensions_ptr = std::unique_ptr<STACK_OF(X509_EXTENSION), releaser<free_extensions>>;

request_ptr parse_request(std::string_view pem) {
  if (pem.size() > request_max) return nullptr;
  return request_ptr(PEM_read_bio_X509_REQ(reader(pem).get(), nullptr, no_passphrase, nullptr));
}

names_ptr alternative_names(X509_REQ* request) {
  const extensions_ptr all(X509_REQ_get_extensions(request));
  return names_ptr(
      static_cast<GENERAL_NAMES*>(X509V3_get_d2i(all.get(), NID_subject_alt_name, nullptr, nullptr)));
}

} // namespace

error_or<std::string> make_signing_request(const key& holder, const std::string& common_name,
                                           const std::vector<std::string>& organizations) {
  const request_ptr request(X509_REQ_new());
  auto* name = X509_REQ_get_subject_name(request.get());
  const bool ok =
    X509_REQ_set_version(request.get(), X509_REQ_VERSION_1) == 1 &&
    std::ranges::all_of(organizations, [&](auto& each) { return add_name(name, NID_organizationName, each); }) &&
    add_name(name, NID_commonName, common_name) &&
    X509_REQ_set_pubkey(request.get(), holder.native()) == 1 &&
    X509_REQ_sign(request.get(), holder.native(), EVP_sha256()) > 0;
  if (!ok) return crypto_failure("create a signing request");
  const auto out = writer();
  if (PEM_write_bio_X509_REQ(out.get(), request.get()) != 1) return crypto_failure("write a signing request");
  return written(out.get());
}

error_or<key> verify_signing_request(std::string_view pem) {
  if (pem.size() > request_max) return failure(error_code::invalid_argument, "the signing request is too large");
  const auto request = parse_request(pem);
  if (!request) return crypto_failure("read a signing request", error_code::invalid_argument);
  auto* inside = X509_REQ_get0_pubkey(request.get());
  if (inside == nullptr) return crypto_failure("read the key of a signing request", error_code::invalid_argument);
  const auto out = writer();
  if (PEM_write_bio_PUBKEY(out.get(), inside) != 1) return crypto_failure("read the key of a signing request");
  auto holder = key::from_pem(written(out.get()));
  if (!holder) return holder;
  // The signature last: it is what costs, and odd keys are refused without it.
  constexpr int rsa_bits_max = 8192;
  if (EVP_PKEY_get_bits(inside) > rsa_bits_max)
    return failure(error_code::unsupported, "an RSA key must have 2048 to 8192 bits");
  if (X509_REQ_verify(request.get(), inside) != 1)
    return crypto_failure("the signing request is not signed by its key", error_code::untrusted);
  return holder;
}

error_or<request_facts> inspect_signing_request(std::string_view pem) {
  const auto request = parse_request(pem);
  if (!request) return crypto_failure("read a signing request", error_code::invalid_argument);
  request_facts out;
  const auto* subject = X509_REQ_get_subject_name(request.get());
  out.common_name = tls::common_name_of(subject);
  out.organizations = tls::organizations_of(subject);
  const auto names = alternative_names(request.get());
  out.dns_names = tls::names_of_type(names, GEN_DNS);
  for (const auto& bytes : tls::names_of_type(names, GEN_IPADD)) {
    const auto address = text::ip_address::from_bytes(bytes.data(), bytes.size());
    if (bytes.size() != address.size())
      return failure(error_code::invalid_argument, "an IP address has an invalid length");
    out.ip_addresses.push_back(address.to_string());
  }
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const auto* name = sk_GENERAL_NAME_value(names.get(), i);
    out.email_addresses += name->type == GEN_EMAIL;
    out.uris += name->type == GEN_URI;
  }
  return out;
}

error_or<std::string> sign_request(const credential& authority, std::string_view pem, const key_use& use,
                                   const validity& when, const random_source& random) {
  const auto holder = verify_signing_request(pem);
  if (!holder) return failure(holder.error());
  const auto request = parse_request(pem);
  const auto issuer = parse_certificate(authority.certificate_pem);
  if (!request || !issuer) return crypto_failure("read a certificate", error_code::invalid_argument);
  const x509_ptr certificate(X509_new());
  auto* leaf = certificate.get();
  bool ok = prepare(leaf, *holder, when, random) &&
            X509_set_subject_name(leaf, X509_REQ_get_subject_name(request.get())) == 1 &&
            X509_set_issuer_name(leaf, X509_get_subject_name(issuer.get())) == 1 &&
            add_extension(leaf, issuer.get(), NID_basic_constraints, "critical,CA:FALSE") &&
            add_extension(leaf, issuer.get(), NID_authority_key_identifier, "keyid");
  if (!use.usages.empty()) ok = ok && add_extension(leaf, issuer.get(), NID_key_usage, "critical," + use.usages);
  if (!use.extended.empty()) ok = ok && add_extension(leaf, issuer.get(), NID_ext_key_usage, use.extended);
  if (const auto names = alternative_names(request.get()))
    ok = ok && X509_add1_ext_i2d(leaf, NID_subject_alt_name, names.get(), 0, 0) == 1;
  ok = ok && X509_sign(leaf, authority.key.native(), EVP_sha256()) > 0;
  if (!ok) return crypto_failure("sign a request");
  return to_pem(leaf);
}

} // namespace troupe::net::certificates
