#pragma once
#include "actors/apiserver/cache_client.hpp"
#include "policies/apiserver/interface/bootstrap_secret.hpp"

namespace troupe::actors::apiserver {

/// `unknown` means that the objects cannot be read yet. A 401 would make clients discard a valid token.
enum class token_state : std::uint8_t { valid, revoked, unknown };
[[nodiscard]] api::status token_unknown();

/// Checks that the ServiceAccount of a signed token, and the object that it is bound to, still exist.
class token_validator {
public:
  token_validator(worker_env& env, cache_client& caches) : env_(env), caches_(caches) {}
  task<token_state> validate(const token_identity& token);
  /// Checks a bootstrap token against its Secret. Sets `who` only if the token is valid.
  task<token_state> identify(const policies::authentication::bootstrap_token& token, user& who);

private:
  void record_use(const api::object& secret);

  worker_env& env_;
  cache_client& caches_;
};

} // namespace troupe::actors::apiserver
