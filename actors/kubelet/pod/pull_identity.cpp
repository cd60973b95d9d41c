#include "actors/kubelet/pod/pull_identity.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

task<> pull_identity::read_account(std::string image) {
  const std::string name(context_.view().spec().service_account_name());
  if (name.empty() || context_.config().pulls.registries.providers_file.empty()) co_return;
  const auto timeout = context_.config().runtime_timeout;
  providers_ = co_await context_.request(context_.ctx->puller, timeout, list_atom::value, image);
  if (providers_->items.empty()) co_return;
  account_.ns = context_.pod->ns();
  account_.name = name;
  is_api_unavailable_ = context_.is_offline();
  if (is_api_unavailable_) {
    skip_reasons_ = "; an offline node has no ServiceAccount token for image credential providers";
    co_return;
  }
  const auto call = apiserver::get(context_.node_user(), {"", "v1", "serviceaccounts"}, {account_.ns, name});
  const auto response = co_await context_.call_api(call).or_error();
  if (!response || !(*response)->ok()) {
    is_api_unavailable_ = !response || (*response)->code >= 500;
    report(fmt::format("cannot read ServiceAccount {} for image credential providers: {}", name,
                       apiserver::failure_text(response)));
    co_return;
  }
  service_account_ = (*response)->object.pointer();
  account_.uid = service_account_->uid();
}

task<> pull_identity::fetch_tokens() {
  if (!service_account_) co_return;
  for (const auto& provider : providers_->items) {
    const auto& attributes = provider.token.value();
    auto annotations = policies::oci::provider_annotations(attributes, service_account_->body());
    // A ServiceAccount opts in with its annotations, so this is not worth a warning.
    if (!annotations) {
      skip_reasons_ += fmt::format("; credential provider {} requires the annotation {} on ServiceAccount {}",
                                   provider.name, annotations.error(), account_.name);
      continue;
    }
    auto token = co_await fetch_token(attributes.audience);
    if (!token.empty()) account_.tokens[provider.name] = {std::move(token), std::move(*annotations)};
  }
}

task<std::string> pull_identity::fetch_token(std::string audience) {
  const auto requested = context_.now();
  if (const auto known = tokens_.find(audience);
      known != tokens_.end() && known->second.account_uid == account_.uid && requested < known->second.refresh)
    co_return known->second.token;
  const policies::node::token_need need{.audience = audience};
  auto body = policies::node::token_request(*context_.pod, need);
  api::set_at(body, {"metadata", "uid"}, api::json::value(account_.uid));
  const auto call = apiserver::create_subresource(context_.node_user(), {"", "v1", "serviceaccounts"},
                                                  {account_.ns, account_.name}, "token", std::move(body));
  const auto response = co_await context_.call_api(call).or_error();
  if (!response || !(*response)->ok()) {
    report("cannot get a token for an image credential provider: " + apiserver::failure_text(response));
    co_return std::string();
  }
  const authenticationv1::token_request_status status((*response)->object->status());
  const auto expires = status.expiration_timestamp().value_or(requested);
  std::string token(status.token());
  tokens_[audience] = {token, account_.uid, policies::node::token_refresh_time(requested, expires)};
  co_return token;
}

shared<pull_order> pull_identity::added_to(pull_order order) const {
  order.account = account_;
  return share(std::move(order));
}

void pull_identity::report(const std::string& message) {
  context_.event(true, "FailedToRetrieveImagePullToken", message);
  skip_reasons_ += "; " + message;
}

} // namespace troupe::actors::kubelet
