#include "net/certificates/certificate.hpp"
#include "net/certificates/openssl.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <openssl/pem.h>
#include <optional>
#include <vector>

namespace troupe::net::certificates {

namespace {

/// SAN entries as objects, not as configuration text, in which a comma of a name would start the next entry.
bool add_alternative_names(X509* certificate, const certificate_request& what) {
  if (what.dns_names.empty() && what.ip_addresses.empty()) return true;
  const names_ptr names(sk_GENERAL_NAME_new_null());
  const auto push = [&](int kind, ASN1_STRING* value) {
    auto* name = GENERAL_NAME_new();
    GENERAL_NAME_set0_value(name, kind, value);
    sk_GENERAL_NAME_push(names.get(), name);
  };
  for (const auto& dns : what.dns_names) {
    auto* value = ASN1_IA5STRING_new();
    ASN1_STRING_set(value, dns.data(), static_cast<int>(dns.size()));
    push(GEN_DNS, value);
  }
  for (const auto& ip : what.ip_addresses) {
    auto* value = a2i_IPADDRESS(ip.c_str());
    if (value == nullptr) return false;
    push(GEN_IPADD, value);
  }
  return X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), 0, 0) == 1;
}

time_point to_time(const ASN1_TIME* when) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(when, &parts) != 1) return {};
  return std::chrono::system_clock::from_time_t(::timegm(&parts));
}

void read_alternative_names(X509* certificate, certificate_facts& facts) {
  const auto names = tls::alternative_names(certificate);
  facts.dns_names = tls::names_of_type(names, GEN_DNS);
  for (const auto& bytes : tls::names_of_type(names, GEN_IPADD)) {
    // Callers compare the text, so it must be canonical.
    const auto address = text::ip_address::from_bytes(bytes.data(), bytes.size());
    if (bytes.size() == address.size()) facts.ip_addresses.push_back(address.to_string());
  }
}

/// A CA is valid since 1970, because it cannot be reissued if the clock turns out to have been ahead.
std::chrono::seconds authority_backdating(const validity& when) {
  return std::chrono::floor<std::chrono::seconds>(when.now.time_since_epoch());
}

/// A day covers a hardware clock in local time. A short lifetime gets less, because the validity decides the renewal.
std::chrono::seconds leaf_backdating(const validity& when) {
  return std::clamp<std::chrono::seconds>(when.lifetime / 365, clock_skew, std::chrono::days(1));
}

bool add_authority_extensions(X509* certificate, X509* issuer) {
  return add_extension(certificate, issuer, NID_basic_constraints, "critical,CA:TRUE") &&
         add_extension(certificate, issuer, NID_key_usage, "critical,digitalSignature,keyCertSign,cRLSign") &&
         add_extension(certificate, issuer, NID_subject_key_identifier, "hash");
}

} // namespace

error_or<credential> make_authority(const std::string& common_name, const validity& when, const random_source& random) {
  return key::make_ec().and_then([&](const key& made) { return make_authority(common_name, made, when, random); });
}

error_or<credential> make_authority(const std::string& common_name, const key& own, const validity& when,
                                    const random_source& random) {
  const x509_ptr certificate(X509_new());
  auto* subject = X509_get_subject_name(certificate.get());
  if (!prepare(certificate.get(), own, when, random, authority_backdating(when)) ||
      !add_name(subject, NID_commonName, common_name) || X509_set_issuer_name(certificate.get(), subject) != 1 ||
      !add_authority_extensions(certificate.get(), certificate.get()) ||
      X509_sign(certificate.get(), own.native(), EVP_sha256()) <= 0)
    return crypto_failure("create a certificate authority");
  return credential{to_pem(certificate.get()), own};
}

error_or<std::string> cross_sign(const credential& authority, const credential& successor, const validity& when,
                                 const random_source& random) {
  const auto issuer = parse_certificate(authority.certificate_pem);
  const auto model = parse_certificate(successor.certificate_pem);
  if (!issuer || !model) return crypto_failure("read a CA certificate", error_code::invalid_argument);
  const x509_ptr certificate(X509_new());
  if (!prepare(certificate.get(), successor.key, when, random, authority_backdating(when)) ||
      X509_set_subject_name(certificate.get(), X509_get_subject_name(model.get())) != 1 ||
      X509_set_issuer_name(certificate.get(), X509_get_subject_name(issuer.get())) != 1 ||
      !add_authority_extensions(certificate.get(), issuer.get()) ||
      !add_extension(certificate.get(), issuer.get(), NID_authority_key_identifier, "keyid") ||
      X509_sign(certificate.get(), authority.key.native(), EVP_sha256()) <= 0)
    return crypto_failure("sign the new CA");
  return to_pem(certificate.get());
}

error_or<std::string> issue_for(const credential& authority, const key& subject, const certificate_request& what,
                                const validity& when, const random_source& random) {
  const auto issuer = parse_certificate(authority.certificate_pem);
  if (!issuer) return crypto_failure("read the CA certificate", error_code::invalid_argument);
  const x509_ptr certificate(X509_new());
  auto* leaf = certificate.get();
  auto* name = X509_get_subject_name(leaf);
  bool ok = prepare(leaf, subject, when, random, leaf_backdating(when));
  for (const auto& organization : what.organizations)
    ok = ok && add_name(name, NID_organizationName, organization);
  ok = ok && add_name(name, NID_commonName, what.common_name);
  ok = ok && X509_set_issuer_name(leaf, X509_get_subject_name(issuer.get())) == 1;
  ok = ok && add_extension(leaf, issuer.get(), NID_basic_constraints, "critical,CA:FALSE");
  ok = ok && add_extension(leaf, issuer.get(), NID_key_usage, "critical,digitalSignature,keyEncipherment");
  if (what.server || what.client) {
    const auto* usage = what.server && what.client ? "serverAuth,clientAuth"
                        : what.server              ? "serverAuth"
                                                   : "clientAuth";
    ok = ok && add_extension(leaf, issuer.get(), NID_ext_key_usage, usage);
  }
  ok = ok && add_extension(leaf, issuer.get(), NID_authority_key_identifier, "keyid");
  ok = ok && add_alternative_names(leaf, what);
  ok = ok && X509_sign(leaf, authority.key.native(), EVP_sha256()) > 0;
  if (!ok) return crypto_failure(fmt::format("issue a certificate for \"{}\"", what.common_name));
  return to_pem(leaf);
}

error_or<credential> issue(const credential& authority, const certificate_request& what, const validity& when,
                           const random_source& random) {
  auto made = key::make_ec();
  if (!made) return failure(made.error());
  auto pem = issue_for(authority, *made, what, when, random);
  if (!pem) return failure(pem.error());
  return credential{std::move(*pem), *made};
}

error_or<certificate_facts> inspect(std::string_view certificate_pem) {
  const auto certificate = parse_certificate(certificate_pem);
  if (!certificate) return crypto_failure("read a certificate", error_code::invalid_argument);
  certificate_facts facts;
  const auto* subject = X509_get_subject_name(certificate.get());
  facts.common_name = tls::common_name_of(subject);
  facts.organizations = tls::organizations_of(subject);
  facts.issuer = tls::common_name_of(X509_get_issuer_name(certificate.get()));
  const number_ptr number(ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate.get()), nullptr));
  if (auto* text = BN_bn2hex(number.get())) {
    facts.serial = text;
    OPENSSL_free(text);
  }
  facts.not_before = to_time(X509_get0_notBefore(certificate.get()));
  facts.not_after = to_time(X509_get0_notAfter(certificate.get()));
  const auto flags = X509_get_extension_flags(certificate.get());
  facts.authority = (flags & EXFLAG_CA) != 0;
  facts.signs_authorities = facts.authority && X509_get_pathlen(certificate.get()) < 0;
  const auto usage = (flags & EXFLAG_XKUSAGE) != 0 ? X509_get_extended_key_usage(certificate.get()) : 0U;
  facts.server = (usage & XKU_SSL_SERVER) != 0;
  facts.client = (usage & XKU_SSL_CLIENT) != 0;
  read_alternative_names(certificate.get(), facts);
  return facts;
}

error_or<> verify(std::string_view certificate_pem, std::string_view authority_pem, purpose use, time_point now) {
  const auto leaf = parse_certificate(certificate_pem), authority = parse_certificate(authority_pem);
  if (!leaf || !authority) return crypto_failure("read a certificate", error_code::invalid_argument);
  const std::unique_ptr<X509_STORE, releaser<X509_STORE_free>> store(X509_STORE_new());
  const std::unique_ptr<X509_STORE_CTX, releaser<X509_STORE_CTX_free>> context(X509_STORE_CTX_new());
  const auto bundle = reader(authority_pem);
  while (const x509_ptr trusted{PEM_read_bio_X509(bundle.get(), nullptr, no_passphrase, nullptr)})
    X509_STORE_add_cert(store.get(), trusted.get());
  ERR_clear_error();
  if (X509_STORE_CTX_init(context.get(), store.get(), leaf.get(), nullptr) != 1) return crypto_failure("verify");
  X509_STORE_CTX_set_purpose(context.get(), use == purpose::server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT);
  X509_STORE_CTX_set_time(context.get(), 0, std::chrono::system_clock::to_time_t(now));
  if (X509_verify_cert(context.get()) == 1) return {};
  const auto why = X509_STORE_CTX_get_error(context.get());
  ERR_clear_error();
  const auto late = why == X509_V_ERR_CERT_HAS_EXPIRED || why == X509_V_ERR_CERT_NOT_YET_VALID;
  return failure(late ? error_code::expired : error_code::untrusted, X509_verify_cert_error_string(why));
}

error_or<std::string> public_key_hash(std::string_view certificate_pem) {
  const auto certificate = parse_certificate(certificate_pem);
  if (!certificate) return crypto_failure("read a certificate", error_code::invalid_argument);
  unsigned char* der = nullptr;
  const auto size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate.get()), &der);
  if (size <= 0) return crypto_failure("read a public key");
  auto hash = text::sha256_hex({reinterpret_cast<const char*>(der), static_cast<std::size_t>(size)});
  OPENSSL_free(der);
  return hash;
}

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

namespace {

struct pem_block {
  std::string type, bytes;
};

std::optional<pem_block> next_block(BIO* from) {
  char *name = nullptr, *header = nullptr;
  unsigned char* data = nullptr;
  long size = 0;
  if (PEM_read_bio(from, &name, &header, &data, &size) != 1) {
    ERR_clear_error();
    return std::nullopt;
  }
  pem_block out{name, {reinterpret_cast<char*>(data), static_cast<std::size_t>(size)}};
  OPENSSL_free(name);
  OPENSSL_free(header);
  OPENSSL_clear_free(data, static_cast<std::size_t>(size));
  return out;
}

/// The first block that is wanted; the types of those before it go to `skipped`.
template <class Wanted>
std::optional<pem_block> find_block(std::string_view pem, Wanted wanted, std::vector<std::string>& skipped) {
  const auto in = reader(pem);
  while (auto block = next_block(in.get())) {
    if (wanted(block->type)) return block;
    skipped.push_back(std::move(block->type));
  }
  return std::nullopt;
}

bool is_key(std::string_view type) { return type == "PRIVATE KEY" || type.ends_with(" PRIVATE KEY"); }

std::string no_certificate(const std::vector<std::string>& skipped) {
  if (skipped.empty()) return "tls: failed to find any PEM data in certificate input";
  if (skipped.size() == 1 && is_key(skipped.front()))
    return "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may "
           "have been switched";
  return fmt::format(
      "tls: failed to find \"CERTIFICATE\" PEM block in certificate input after skipping PEM blocks of the "
      "following types: [{}]",
      fmt::join(skipped, " "));
}

std::string no_key(const std::vector<std::string>& skipped) {
  if (skipped.empty()) return "tls: failed to find any PEM data in key input";
  if (skipped.size() == 1 && skipped.front() == "CERTIFICATE")
    return "tls: found a certificate rather than a key in the PEM for the private key";
  return fmt::format(
      "tls: failed to find PEM block with type ending in \"PRIVATE KEY\" in key input after skipping PEM "
      "blocks of the following types: [{}]",
      fmt::join(skipped, " "));
}

} // namespace

error_or<> check_key_pair(std::string_view certificate_pem, std::string_view key_pem) {
  std::vector<std::string> skipped;
  const auto certificate =
      find_block(certificate_pem, [](std::string_view type) { return type == "CERTIFICATE"; }, skipped);
  if (!certificate) return failure(no_certificate(skipped));
  skipped.clear();
  const auto key = find_block(key_pem, is_key, skipped);
  if (!key) return failure(no_key(skipped));
  const auto* bytes = reinterpret_cast<const unsigned char*>(certificate->bytes.data());
  const x509_ptr read(d2i_X509(nullptr, &bytes, static_cast<long>(certificate->bytes.size())));
  auto* shown = read ? X509_get0_pubkey(read.get()) : nullptr;
  ERR_clear_error();
  if (!shown) return failure("x509: malformed certificate");
  bytes = reinterpret_cast<const unsigned char*>(key->bytes.data());
  const key_ptr secret(d2i_AutoPrivateKey(nullptr, &bytes, static_cast<long>(key->bytes.size())));
  ERR_clear_error();
  if (!secret) return failure("tls: failed to parse private key");
  if (EVP_PKEY_get_base_id(secret.get()) != EVP_PKEY_get_base_id(shown))
    return failure("tls: private key type does not match public key type");
  const bool same = EVP_PKEY_eq(secret.get(), shown) == 1;
  ERR_clear_error();
  if (!same) return failure("tls: private key does not match public key");
  return {};
}

} // namespace troupe::net::certificates
