#include "net/discovery/secret.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <cstdlib>
#include <fmt/format.h>
#include <memory>
#include <openssl/core_names.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <set>

// A discovery secret is `troupelan1.` followed by the base64url encoding of 36 bytes: 32 random bytes and the first 4
// bytes of their SHA-256 hash. HKDF-SHA256 derives these values from the 32 bytes, with the salt `troupe discovery 1`:
//
//   Info          Bytes  Use
//   query         32     HMAC key for queries
//   answer        32     HMAC key for responses
//   token id      8      Join token ID, in hex
//   token secret  16     Join token secret, in base64url

namespace troupe::net::discovery {

namespace {

namespace certificates = net::certificates;

constexpr std::string_view mark = "troupelan1.", salt = "troupe discovery 1";
constexpr std::size_t secret_bytes = 32, sum_bytes = 4, text_max = 256;
constexpr std::size_t distinct_min = 16; ///< of 32 bytes; random ones have about 30

/// The first bytes of a hash, as bytes: a slip of the pen is told at once, and not by silence.
std::string sum_of(std::string_view bytes) { return text::sha256(bytes).substr(0, sum_bytes); }

tl::unexpected<error> unusable(std::string_view what) {
  return failure(fmt::format(
      "{}; create one with 'troupe token discovery-secret' and give it to both the cluster and this host", what));
}

/// Ends the process if OpenSSL has no memory or no SHA-256: no key is better than a wrong one.
std::string derived(std::string_view secret, std::string_view label, std::size_t size) {
  std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kdf(EVP_KDF_fetch(nullptr, "HKDF", nullptr), EVP_KDF_free);
  std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context(kdf ? EVP_KDF_CTX_new(kdf.get()) : nullptr,
                                                                    EVP_KDF_CTX_free);
  auto bytes = [](const char* name, std::string_view what) {
    return OSSL_PARAM_construct_octet_string(name, const_cast<char*>(what.data()), what.size());
  };
  std::string digest = "SHA256", out(size, '\0');
  std::array<OSSL_PARAM, 5> parameters{OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
                                       bytes(OSSL_KDF_PARAM_KEY, secret), bytes(OSSL_KDF_PARAM_SALT, salt),
                                       bytes(OSSL_KDF_PARAM_INFO, label), OSSL_PARAM_construct_end()};
  if (!context || EVP_KDF_derive(context.get(), reinterpret_cast<unsigned char*>(out.data()), out.size(),
                                 parameters.data()) != 1)
    std::abort();
  return out;
}

} // namespace

std::string make_secret(const certificates::random_source& random) {
  std::array<std::uint8_t, secret_bytes> bytes{};
  random(bytes);
  std::string secret(bytes.begin(), bytes.end());
  return std::string(mark) + text::encode_base64url(secret + sum_of(secret));
}

error_or<keys> parse_secret(std::string_view text) {
  text = text::trim(text);
  if (text.size() > text_max || !text.starts_with(mark))
    return unusable("this is not a discovery secret, which starts with \"troupelan1.\" and has 256 random bits");
  auto bytes = text::decode_base64url_strict(text.substr(mark.size()));
  if (!bytes || bytes->size() < secret_bytes + sum_bytes)
    return unusable("the discovery secret is too short or damaged: a part of it is missing");
  auto secret = bytes->substr(0, secret_bytes);
  if (bytes->size() != secret_bytes + sum_bytes || bytes->substr(secret_bytes) != sum_of(secret))
    return unusable("the discovery secret is damaged: its checksum does not match");
  if (std::set<char>(secret.begin(), secret.end()).size() < distinct_min)
    return unusable("the discovery secret is too weak: it is not random");
  return keys{derived(secret, "query", 32), derived(secret, "answer", 32), text::to_hex(derived(secret, "token id", 8)),
              text::encode_base64url(derived(secret, "token secret", 16))};
}

} // namespace troupe::net::discovery
