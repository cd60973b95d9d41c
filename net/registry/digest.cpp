#include "net/registry/digest.hpp"
#include "policies/text/strings.hpp"
#include <openssl/evp.h>

namespace troupe::net::registry {

digester::digester() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr);
}

void digester::add(std::string_view bytes) { EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()); }

std::string digester::text() {
  unsigned char raw[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  EVP_DigestFinal_ex(context_.get(), raw, &size);
  return "sha256:" + text::to_hex({reinterpret_cast<const char*>(raw), size});
}

std::string digest_of(std::string_view bytes) {
  digester whole;
  whole.add(bytes);
  return whole.text();
}

} // namespace troupe::net::registry
