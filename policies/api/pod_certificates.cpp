#include "policies/api/pod_certificates.hpp"
#include <array>
#include <ctime>
#include <memory>
#include <openssl/err.h>
#include <openssl/x509v3.h>

namespace troupe::policies::trust {

namespace {

/// An error that stays in the thread's queue would fail a later TLS call.
struct error_queue_guard {
  ~error_queue_guard() { ERR_clear_error(); }
};

/// Returns null unless `der` is exactly one value.
template <class T, class Decoder> auto decode_der(std::string_view der, Decoder decoder, void (*release)(T*)) {
  const auto* next = reinterpret_cast<const unsigned char*>(der.data());
  const auto* const end = next + der.size();
  std::unique_ptr<T, void (*)(T*)> out(decoder(nullptr, &next, end - next), release);
  if (next != end) out.reset();
  return out;
}

error_or<> check_key_type(const EVP_PKEY* key) {
  const auto type = key ? EVP_PKEY_get_base_id(key) : EVP_PKEY_NONE;
  if (type == EVP_PKEY_ED25519) return {};
  if (type == EVP_PKEY_RSA) {
    const auto bits = EVP_PKEY_get_size(key) * 8;
    return bits == 3072 || bits == 4096 ? error_or<>() : failure("RSA keys must have modulus size 3072 or 4096");
  }
  if (type != EVP_PKEY_EC) return failure("unknown public key type; supported types are Ed25519, ECDSA, and RSA");
  std::array<char, 64> name{};
  const std::string_view curve = EVP_PKEY_get_group_name(key, name.data(), name.size(), nullptr) ? name.data() : "";
  if (curve == SN_X9_62_prime256v1 || curve == SN_secp384r1 || curve == SN_secp521r1) return {};
  return failure("elliptic public keys must use curve P256, P384, or P521");
}

std::optional<api::time_point> validity_time(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return {};
  return api::time_point(std::chrono::seconds(::timegm(&parts)));
}

} // namespace

std::string_view request_state(const api::json::object& request) {
  // Validation allows at most one condition.
  const auto& conditions = api::list_at(request, {"status", "conditions"});
  return conditions.empty() ? "Pending" : api::string_at(conditions.front(), {"type"});
}

error_or<> check_pkcs10_stub(std::string_view der) {
  const error_queue_guard guard;
  const auto request = decode_der(der, d2i_X509_REQ, X509_REQ_free);
  if (!request) return failure("must be a valid PKCS#10 CSR");
  auto* key = X509_REQ_get0_pubkey(request.get());
  if (auto supported = check_key_type(key); !supported) return supported;
  return X509_REQ_verify(request.get(), key) == 1 ? error_or<>() : failure("invalid signature");
}

bool has_requested_key(std::string_view certificate, std::string_view request) {
  const error_queue_guard guard;
  const auto issued = decode_der(certificate, d2i_X509, X509_free);
  const auto stub = decode_der(request, d2i_X509_REQ, X509_REQ_free);
  if (!issued || !stub) return false;
  const auto *first = X509_get0_pubkey(issued.get()), *second = X509_REQ_get0_pubkey(stub.get());
  return first && second && EVP_PKEY_eq(first, second) == 1;
}

std::optional<certificate_facts> parse_certificate(std::string_view der) {
  const error_queue_guard guard;
  const auto certificate = decode_der(der, d2i_X509, X509_free);
  if (!certificate) return {};
  const auto from = validity_time(X509_get0_notBefore(certificate.get()));
  const auto until = validity_time(X509_get0_notAfter(certificate.get()));
  if (!from || !until) return {};
  certificate_facts out{*from, *until};
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const auto* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS && name->type != GEN_EMAIL) continue;
    const auto* bytes = ASN1_STRING_get0_data(name->d.ia5);
    auto& list = name->type == GEN_DNS ? out.dns_names : out.email_addresses;
    list.emplace_back(bytes, bytes + ASN1_STRING_length(name->d.ia5));
  }
  return out;
}

} // namespace troupe::policies::trust
