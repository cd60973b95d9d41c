#include "net/certificates/pod_key.hpp"
#include "net/tls/openssl.hpp"
#include <stdexcept>

namespace troupe::net::certificates {

namespace {

EVP_PKEY* generate_key_of_type(std::string_view type) {
  if (type == "RSA3072") return EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{3072});
  if (type == "RSA4096") return EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{4096});
  if (type == "ECDSAP256") return EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256");
  if (type == "ECDSAP384") return EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-384");
  if (type == "ECDSAP521") return EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-521");
  if (type == "ED25519") return EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519");
  throw std::runtime_error("unsupported key type " + std::string(type));
}

} // namespace

pod_key generate_pod_key(std::string_view type) {
  const tls::key_ptr pair(generate_key_of_type(type));
  const std::unique_ptr<X509_REQ, tls::releaser<X509_REQ_free>> stub(X509_REQ_new());
  const auto pem = tls::writer(), der = tls::writer();
  // Ed25519 hashes the message itself.
  const auto* hash = type == "ED25519" ? nullptr : EVP_sha256();
  if (!pair || !stub || X509_REQ_set_pubkey(stub.get(), pair.get()) != 1 ||
      X509_REQ_sign(stub.get(), pair.get(), hash) <= 0 || i2d_X509_REQ_bio(der.get(), stub.get()) != 1 ||
      PEM_write_bio_PKCS8PrivateKey(pem.get(), pair.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1)
    throw std::runtime_error("cannot generate a key: " + tls::take_error());
  return {tls::written(pem.get()), tls::written(der.get())};
}

} // namespace troupe::net::certificates
