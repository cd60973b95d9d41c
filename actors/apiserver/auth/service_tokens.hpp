#pragma once
#include "actors/apiserver/context.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "net/certificates/jwt.hpp"
#include "net/certificates/random.hpp"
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

/// Service-account tokens as signed JWTs with the claims of Kubernetes (ServiceAccount token volume projection).
class service_tokens final : public token_authority {
public:
  /// `signer` signs; tokens of `older` keys are still believed. `issuer` is the URL in the claims and the audience of
  /// the API server.
  service_tokens(std::string issuer, const net::certificates::key& signer, std::vector<net::certificates::key> older,
                 net::certificates::random_source random);

  /// Replaces the keys. Thread safe.
  void reload(const net::certificates::key& signer, std::vector<net::certificates::key> older);

  grant issue(const api::object& account, const std::vector<std::string>& audiences, std::int64_t seconds,
              const api::json::object* bound, node_claim node, api::time_point now) const override;
  std::string keep(const api::object& account, std::string_view secret) const override;
  std::optional<token_identity> verify(std::string_view token, const std::vector<std::string>& audiences,
                                       api::time_point now) const override;
  std::string key_set() const override;
  std::string issuer() const override { return issuer_; }
  std::string discovery_document() const override;

private:
  std::string issuer_;
  reloadable<net::certificates::key> signer_;
  reloadable<std::shared_ptr<token_verifier>> verifier_;
  net::certificates::random_source random_;
};

} // namespace troupe::actors::apiserver
