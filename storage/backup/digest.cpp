#include "storage/backup/digest.hpp"
#include <openssl/evp.h>

namespace troupe::storage::backup {

digest::digest() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr);
}

void digest::add(std::string_view piece) { EVP_DigestUpdate(context_.get(), piece.data(), piece.size()); }

std::string digest::finish() {
  std::string out(bytes, '\0');
  unsigned int length = 0;
  EVP_DigestFinal_ex(context_.get(), reinterpret_cast<unsigned char*>(out.data()), &length);
  return out;
}

} // namespace troupe::storage::backup
