#include "actors/apiserver/auth/token_verifier.hpp"

namespace troupe::actors::apiserver {

token_verifier::claims_ptr token_verifier::verify(std::string_view token) {
  std::string key(token);
  {
    const std::lock_guard lock(mutex_);
    if (const auto found = verified_.find(key); found != verified_.end()) return found->second;
  }
  auto verified = keys_.verify_token(token);
  if (!verified) return nullptr;
  auto claims = std::make_shared<const boost::json::object>(std::move(*verified));
  const std::lock_guard lock(mutex_);
  // Emptying the cache costs each active client one verification, so the order of use is not worth tracking.
  if (token_bytes_ + token.size() > token_bytes_max) {
    verified_.clear();
    token_bytes_ = 0;
  }
  if (verified_.emplace(std::move(key), claims).second) token_bytes_ += token.size();
  return claims;
}

} // namespace troupe::actors::apiserver
