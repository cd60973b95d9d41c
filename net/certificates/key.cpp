#include "net/certificates/key.hpp"
#include "net/certificates/openssl.hpp"
#include "net/certificates/parse_cache.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

namespace troupe::net::certificates {

error_or<key> key::adopt(evp_pkey_st* raw, bool is_private) {
  key made;
  made.key_ = std::shared_ptr<EVP_PKEY>(raw, EVP_PKEY_free);
  made.private_ = is_private;
  if (EVP_PKEY_is_a(raw, "RSA")) {
    if (EVP_PKEY_get_bits(raw) < 2048) return failure(error_code::unsupported, "RSA keys need at least 2048 bits");
    made.kind_ = kind::rsa;
    return made;
  }
  char group[64] = {};
  if (!EVP_PKEY_is_a(raw, "EC") || EVP_PKEY_get_group_name(raw, group, sizeof group, nullptr) != 1 ||
      std::string_view(group) != "prime256v1")
    return failure(error_code::unsupported, "only RSA and ECDSA P-256 keys are supported");
  made.kind_ = kind::ec_p256;
  return made;
}

error_or<key> key::make_ec() {
  auto* raw = EVP_EC_gen("P-256");
  if (raw == nullptr) return crypto_failure("generate an ECDSA key");
  return adopt(raw, true);
}

error_or<key> key::make_rsa() {
  auto* raw = EVP_RSA_gen(2048);
  if (raw == nullptr) return crypto_failure("generate an RSA key");
  return adopt(raw, true);
}

error_or<key> key::from_pem(std::string_view pem) {
  if (pem.empty()) return failure(error_code::invalid_argument, "read a key: it is empty");
  auto* cache = parse_cache::current;
  if (cache && cache->keys.contains(std::string(pem))) return cache->keys.at(std::string(pem));
  if (auto* raw = tls::parse_private_key(pem).release()) {
    auto parsed = adopt(raw, true);
    if (cache && parsed) cache->keys.emplace(pem, *parsed);
    return parsed;
  }
  ERR_clear_error();
  if (auto* raw = PEM_read_bio_PUBKEY(reader(pem).get(), nullptr, no_passphrase, nullptr)) return adopt(raw, false);
  return crypto_failure("read a key", error_code::invalid_argument);
}

error_or<key> key::derived(std::string_view purpose) const {
  // An ECPrivateKey of RFC 5915 without its public part, which OpenSSL computes.
  constexpr std::string_view before("\x30\x31\x02\x01\x01\x04\x20", 7),
      curve("\xa0\x0a\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07", 12);
  const auto secret = secret_number();
  if (secret.empty()) return crypto_failure("derive a key");
  auto number = text::hmac_sha256(secret, purpose);
  number[0] &= 0x7f; // Below the order of the curve.
  const auto der = std::string(before).append(number).append(curve);
  auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  auto* raw = d2i_PrivateKey(EVP_PKEY_EC, nullptr, &bytes, static_cast<long>(der.size()));
  return raw ? adopt(raw, true) : crypto_failure("derive a key");
}

std::string key::private_pem() const {
  const auto out = writer();
  PEM_write_bio_PrivateKey_traditional(out.get(), key_.get(), nullptr, nullptr, 0, nullptr, nullptr);
  return written(out.get());
}

std::string key::secret_number() const {
  BIGNUM* number = nullptr;
  const auto* name = kind_ == kind::ec_p256 ? OSSL_PKEY_PARAM_PRIV_KEY : OSSL_PKEY_PARAM_RSA_D;
  if (!private_ || EVP_PKEY_get_bn_param(key_.get(), name, &number) != 1) return {};
  std::string out(static_cast<std::size_t>(BN_num_bytes(number)), '\0');
  BN_bn2bin(number, reinterpret_cast<unsigned char*>(out.data()));
  BN_clear_free(number);
  return out;
}

std::string key::public_pem() const {
  const auto out = writer();
  PEM_write_bio_PUBKEY(out.get(), key_.get());
  return written(out.get());
}

std::string key::public_der() const {
  unsigned char* der = nullptr;
  const auto size = i2d_PUBKEY(key_.get(), &der);
  std::string bytes(reinterpret_cast<char*>(der), size > 0 ? static_cast<std::size_t>(size) : 0);
  OPENSSL_free(der);
  return bytes;
}

std::string key::id() const { return text::encode_base64url(text::sha256(public_der())); }

} // namespace troupe::net::certificates
