#pragma once
#include "actors/apiserver/remote.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "net/certificates/jwt.hpp"
#include "policies/apiserver/authentication/providers.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/text/error.hpp"
#include <functional>

namespace troupe::actors::apiserver {

/// What a worker asks OpenID Connect providers and the webhooks of authentication and authorization, and remembers
/// of their answers.
class provider_client {
public:
  provider_client(worker_env& env, remote_client& remote) : env_(env), remote_(remote), whom_(env.config().providers) {}

  [[nodiscard]] bool knows_users() const noexcept { return whom_ && (!whom_->issuers.empty() || whom_->of_tokens); }
  [[nodiscard]] bool knows_rights() const noexcept { return whom_ && whom_->of_access; }

  /// The user of a token that is not the cluster's own, or why there is none.
  task<error_or<user>> identify(std::string_view token);
  /// Asks the webhook about a request that the cluster's own authorizers deny.
  task<policies::authorization::verdict> authorize(const policies::authorization::attributes& wanted, const user& who);

private:
  struct signing_keys {
    net::certificates::published_keys keys;
    api::time_point asked{}, complained{};
    std::vector<std::function<void()>> waiting; ///< while they are being read
  };
  struct remembered {
    outbound::answer answer;
    api::time_point until{};
    std::vector<std::function<void(const outbound::answer&)>> waiting; ///< while it is being asked for
  };

  task<> await_keys(const policies::authentication::issuer& of);
  task<> read_keys(const policies::authentication::issuer& of);
  task<api::json::value> fetch(const policies::authentication::issuer& of, std::string_view url);
  /// Concurrent callers with the same body share one request.
  task<outbound::answer> review(const policies::authentication::review_webhook& webhook, std::string body);
  task<> send_review(const policies::authentication::review_webhook& webhook, std::string body, remembered& entry);

  worker_env& env_;
  remote_client& remote_;
  std::shared_ptr<const policies::authentication::providers> whom_; ///< May be null.
  std::map<std::string_view, signing_keys> keys_;                   ///< by issuer
  std::map<std::string, remembered> answers_;                       ///< by a digest of the question
  std::size_t open_ = 0;
};

} // namespace troupe::actors::apiserver
