#include "net/certificates/digest.hpp"
#include "policies/text/strings.hpp"
#include <openssl/crypto.h>
#include <openssl/sha.h>

namespace troupe::net::certificates {

std::string sha256(std::string_view bytes) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest);
  return text::to_hex({reinterpret_cast<const char*>(digest), sizeof digest});
}

bool equal_secrets(std::string_view a, std::string_view b) noexcept {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

} // namespace troupe::net::certificates
