#include "net/certificates/openssl.hpp"
#include "net/certificates/parse_cache.hpp"
#include <array>

namespace troupe::net::certificates {

tl::unexpected<error> crypto_failure(std::string action, error_code code) {
  if (const auto* reason = ERR_reason_error_string(ERR_peek_error())) action.append(": ").append(reason);
  ERR_clear_error();
  return failure(code, std::move(action));
}

x509_ptr parse_certificate(std::string_view pem) {
  const auto parse = [pem] { return x509_ptr(PEM_read_bio_X509(reader(pem).get(), nullptr, no_passphrase, nullptr)); };
  if (parse_cache::current == nullptr) return parse();
  auto& cached = parse_cache::current->certificates[std::string(pem)];
  if (!cached) cached = parse();
  return x509_ptr(cached && X509_up_ref(cached.get()) == 1 ? cached.get() : nullptr);
}

bool add_name(X509_NAME* name, int kind, const std::string& value) {
  return X509_NAME_add_entry_by_NID(name, kind, MBSTRING_UTF8,
                                    reinterpret_cast<unsigned char*>(const_cast<char*>(value.data())),
                                    static_cast<int>(value.size()), -1, 0) == 1;
}

bool add_extension(X509* certificate, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  auto* extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str());
  if (extension == nullptr) return false;
  const auto ok = X509_add_ext(certificate, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return ok;
}

bool prepare(X509* certificate, const key& subject, const validity& when, const random_source& random,
             std::chrono::seconds backdating) {
  std::array<std::uint8_t, 16> serial{};
  random(serial);
  serial[0] &= 0x7f; // Serial numbers are positive (RFC 5280 section 4.1.2.2).
  const number_ptr number(BN_bin2bn(serial.data(), serial.size(), nullptr));
  const auto start = std::chrono::system_clock::to_time_t(when.now - backdating);
  const auto end = std::chrono::system_clock::to_time_t(when.now + when.lifetime);
  return X509_set_version(certificate, X509_VERSION_3) == 1 &&
         BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr &&
         ASN1_TIME_adj(X509_getm_notBefore(certificate), start, 0, 0) != nullptr &&
         ASN1_TIME_adj(X509_getm_notAfter(certificate), end, 0, 0) != nullptr &&
         X509_set_pubkey(certificate, subject.native()) == 1;
}

} // namespace troupe::net::certificates
