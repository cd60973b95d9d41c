#include "net/certificates/key_pair.hpp"
#include "net/certificates/openssl.hpp"
#include <fmt/format.h>
#include <openssl/pem.h>
#include <optional>
#include <vector>

namespace troupe::net::certificates {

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

std::string pair_complaint(std::string_view certificate_pem, std::string_view key_pem) {
  std::vector<std::string> skipped;
  const auto certificate =
      find_block(certificate_pem, [](std::string_view type) { return type == "CERTIFICATE"; }, skipped);
  if (!certificate) return no_certificate(skipped);
  skipped.clear();
  const auto key = find_block(key_pem, is_key, skipped);
  if (!key) return no_key(skipped);
  const auto* bytes = reinterpret_cast<const unsigned char*>(certificate->bytes.data());
  const x509_ptr read(d2i_X509(nullptr, &bytes, static_cast<long>(certificate->bytes.size())));
  auto* shown = read ? X509_get0_pubkey(read.get()) : nullptr;
  ERR_clear_error();
  if (!shown) return "x509: malformed certificate";
  bytes = reinterpret_cast<const unsigned char*>(key->bytes.data());
  const key_ptr secret(d2i_AutoPrivateKey(nullptr, &bytes, static_cast<long>(key->bytes.size())));
  ERR_clear_error();
  if (!secret) return "tls: failed to parse private key";
  if (EVP_PKEY_get_base_id(secret.get()) != EVP_PKEY_get_base_id(shown))
    return "tls: private key type does not match public key type";
  const bool same = EVP_PKEY_eq(secret.get(), shown) == 1;
  ERR_clear_error();
  return same ? "" : "tls: private key does not match public key";
}

} // namespace troupe::net::certificates
