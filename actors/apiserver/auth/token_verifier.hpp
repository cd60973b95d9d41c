#pragma once
#include "net/certificates/jwt.hpp"
#include <memory>
#include <mutex>
#include <unordered_map>

namespace troupe::actors::apiserver {

/// Verifies signatures with a fixed set of keys, and caches the claims of valid tokens. The caller must check expiry,
/// audiences and bound objects for every request. Thread safe.
class token_verifier {
public:
  using claims_ptr = std::shared_ptr<const boost::json::object>;
  /// The limit for the cached tokens' total length. Their claims take about three times as much memory.
  static constexpr std::size_t token_bytes_max = 256 << 10;

  explicit token_verifier(std::vector<net::certificates::key> trusted) : keys_(std::move(trusted)) {}

  /// Returns null if none of the keys has signed the token.
  [[nodiscard]] claims_ptr verify(std::string_view token);
  [[nodiscard]] const net::certificates::key_set& keys() const noexcept { return keys_; }

private:
  const net::certificates::key_set keys_;
  std::mutex mutex_;
  std::unordered_map<std::string, claims_ptr> verified_;
  std::size_t token_bytes_ = 0;
};

} // namespace troupe::actors::apiserver
