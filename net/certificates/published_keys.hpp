#pragma once
#include "net/certificates/jwt.hpp"
#include <span>

namespace troupe::net::certificates {

/// The keys with which somebody else signs tokens.
class published_keys {
public:
  published_keys() = default;
  /// From a JWK set (RFC 7517). Keys of other kinds than RSA and EC, or for other uses, are left out.
  explicit published_keys(const boost::json::value& document);

  [[nodiscard]] bool empty() const noexcept { return keys_.empty(); }
  /// Whether one of them has signed the token, by one of `algorithms` or, without any, by one that fits the key.
  [[nodiscard]] bool have_signed(const token_parts& token, std::span<const std::string> algorithms = {}) const;

private:
  std::vector<std::pair<std::string, std::shared_ptr<evp_pkey_st>>> keys_; ///< with their ids
};

} // namespace troupe::net::certificates
