#pragma once
#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

/// Digests are raw bytes unless the name says otherwise. A failure of OpenSSL throws `std::runtime_error`.
namespace troupe::text {

inline constexpr std::size_t sha256_size = 32;

/// Computes the SHA-256 digest of input that arrives in pieces.
class sha256_hasher {
public:
  sha256_hasher();
  void add(std::string_view piece);
  /// Call this once, after the last piece.
  [[nodiscard]] std::string finish();

private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

[[nodiscard]] std::string sha256(std::string_view bytes);
[[nodiscard]] std::string sha256_hex(std::string_view bytes);
[[nodiscard]] std::string hmac_sha256(std::string_view key, std::string_view message);
/// The duration of the comparison does not reveal where two strings of the same length differ.
[[nodiscard]] bool equal_secrets(std::string_view a, std::string_view b) noexcept;

} // namespace troupe::text
