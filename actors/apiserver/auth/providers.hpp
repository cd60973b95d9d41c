#pragma once
#include "actors/apiserver/outbound/messages.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/certificates/published_keys.hpp"
#include "policies/apiserver/authentication/providers.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include <functional>

namespace troupe::actors::apiserver {

/// What a worker asks OpenID Connect providers and the webhooks of authentication and authorization, and remembers
/// of their answers.
class provider_client {
public:
  using on_answer = std::function<void(const outbound::answer&)>;
  struct means {
    std::function<void(outbound::call, on_answer)> send;
    std::function<api::time_point()> now;
    health::reporter problems;
  };
  provider_client() = default;
  /// `whom` may be null.
  provider_client(std::shared_ptr<const policies::authentication::providers> whom, means with)
      : whom_(std::move(whom)), with_(std::move(with)) {}

  [[nodiscard]] bool knows_users() const noexcept { return whom_ && (!whom_->issuers.empty() || whom_->of_tokens); }
  [[nodiscard]] bool knows_rights() const noexcept { return whom_ && whom_->of_access; }

  /// The user of a token that is not the cluster's own, or why there is none.
  using on_user = std::function<void(tl::expected<user, std::string>)>;
  void identify(std::string_view token, const on_user& then);
  /// For what the cluster's own authorizers do not allow.
  void authorize(const policies::authorization::attributes& wanted, const user& who,
                 const std::function<void(const policies::authorization::verdict&)>& then);

private:
  struct signing_keys {
    net::certificates::published_keys keys;
    api::time_point asked{}, complained{};
    std::vector<std::function<void()>> waiting; ///< while they are being read
  };
  struct remembered {
    outbound::answer answer;
    api::time_point until{};
    std::vector<on_answer> waiting; ///< while it is being asked for
  };

  void read_keys(const policies::authentication::issuer& of, std::function<void()> then);
  void fetch(const policies::authentication::issuer& of, std::string_view url,
             std::function<void(api::json::value)> then);
  /// One question for all who have the same.
  void review(const policies::authentication::review_webhook& webhook, std::string question, on_answer then);

  std::shared_ptr<const policies::authentication::providers> whom_;
  means with_;
  std::map<std::string_view, signing_keys> keys_; ///< by issuer
  std::map<std::string, remembered> answers_;     ///< by a digest of the question
  std::size_t open_ = 0;
};

} // namespace troupe::actors::apiserver
