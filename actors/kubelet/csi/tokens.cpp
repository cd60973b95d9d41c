#include "actors/kubelet/csi/drivers.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include <fmt/format.h>

/// Tokens of a pod's service account for the driver of its volume, as its CSIDriver wants them.
namespace troupe::actors::csi {

namespace {
constexpr const char* tokens_key = "csi.storage.k8s.io/serviceAccount.tokens";
}

void drivers_state::fetch_tokens(const shared<kubelet::volume_use>& use, const policies::volumes::driver_rules& rules,
                                 std::function<void(text_map)> done, failure failed) {
  if (rules.tokens.empty()) return done({});
  auto& pod = *use->pod;
  api::json::object all;
  for (auto& wanted : rules.tokens) {
    std::pair key{std::string(pod.uid()), policies::node::token_need{wanted.audience, wanted.seconds}};
    auto now = env->now();
    if (auto found = tokens.find(key); found != tokens.end() && found->second.refresh > now) {
      all[wanted.audience] = found->second.status;
      continue;
    }
    auto refuse = [failed](const std::string& why) { failed(fmt::format("failed to fetch token: {}", why)); };
    const auto account = policies::node::service_account_of(pod);
    ask(
        apiserver::create_subresource(who(), {"", "v1", "serviceaccounts"}, {std::string(pod.ns()), account}, "token",
                                      policies::node::token_request(pod, key.second)),
        [=, this](const apiserver::reply& reply) {
          if (!reply.ok()) return refuse(std::string(reply.message()));
          const authenticationv1::token_request_status status(reply.object->status());
          const auto expires =
              status.expiration_timestamp().value_or(now + std::chrono::seconds(key.second.expiration_seconds));
          tokens[key] = {{{"token", status.token()}, {"expirationTimestamp", api::format_time(expires)}},
                         policies::node::token_refresh_time(now, expires)};
          fetch_tokens(use, rules, done, failed); // The next one.
        },
        refuse);
    return;
  }
  done({{tokens_key, api::json::serialize(all)}});
}

} // namespace troupe::actors::csi
