#pragma once
#include "net/certificates/key.hpp"
#include <boost/json/object.hpp>
#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net::certificates {

/// Signs `claims` as a compact JWS (RFC 7515): ES256 with an EC key, RS256 with an RSA key; the header names the key.
[[nodiscard]] error_or<std::string> sign_token(const boost::json::object& claims, const key& signer);

/// A compact JWS, taken apart and not yet believed.
struct token_parts {
  boost::json::object header;
  std::string_view signed_text; ///< in the token
  std::string signature;
  /// Nothing if they cannot be read.
  [[nodiscard]] std::optional<boost::json::object> claims() const;
};
[[nodiscard]] error_or<token_parts> split_token(std::string_view token);
/// By the algorithm that the header names, which must be one for that kind of key: RS, PS or ES with 256, 384 or 512.
[[nodiscard]] bool is_signed_by(const token_parts& token, evp_pkey_st* key);
/// Empty if it is missing or no string.
[[nodiscard]] std::string_view string_member(const boost::json::object& of, std::string_view name);

/// Keys that tokens may be signed with, found by their id.
class key_set {
public:
  key_set() = default;
  explicit key_set(std::vector<key> keys);
  /// The claims, if the signature is by one of our keys and of that key's own algorithm ("none" and switched algorithms
  /// are refused). Times and audiences are the caller's to check, see `check_times`. Tokens above 16 KiB are refused.
  [[nodiscard]] error_or<boost::json::object> verify_token(std::string_view token) const;
  /// RFC 7517 document with the public keys, as served at /openid/v1/jwks.
  [[nodiscard]] boost::json::object document() const;

private:
  struct entry {
    std::string id;
    certificates::key key;
  };
  std::vector<entry> keys_;
};

/// `exp`, `nbf` and `iat` against `now`, in seconds since 1970; with the leeway of a minute that Kubernetes gives.
[[nodiscard]] error_or<> check_times(const boost::json::object& claims, std::chrono::system_clock::time_point now);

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
