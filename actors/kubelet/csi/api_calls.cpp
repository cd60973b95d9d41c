#include "actors/framework/health/problem_kind.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include <fmt/format.h>

namespace troupe::actors::csi {

namespace {

constexpr health::problem_kind csi_sync_failed{"CSISyncFailed", "Check the API server and its admission webhooks.",
                                               std::chrono::seconds(60)};

task<> run_steps(task<> steps, drivers_state::failure on_error) {
  try {
    co_await steps;
  } catch (const step_error& error) {
    if (on_error) on_error(error.what());
  }
}

} // namespace

void start_steps(task<> steps, drivers_state::failure on_error) {
  start_task(run_steps(std::move(steps), std::move(on_error)));
}

task<> drivers_state::run_periodic(task<> steps, std::string subject) {
  try {
    co_await steps;
    csi_sync_failed.set(*self, subject, "");
  } catch (const step_error& error) {
    csi_sync_failed.set(*self, subject, error.what());
  }
}

task<shared<apiserver::reply>> drivers_state::call_api(apiserver::call_ptr call) {
  if (!api) throw step_error("the API server is not available");
  try {
    co_return co_await self->request(api, config.call_timeout, call_atom::value, call);
  } catch (const request_error& error) {
    throw step_error(error.what());
  }
}

task<shared<apiserver::reply>> drivers_state::call_api_checked(apiserver::call_ptr call) {
  auto reply = co_await call_api(call);
  if (!reply->ok()) throw step_error(std::string(reply->message()));
  co_return reply;
}

task<api::object_ptr> drivers_state::try_read(apiserver::call_ptr call) {
  try {
    const auto reply = co_await call_api_checked(call);
    co_return reply->object.pointer();
  } catch (const step_error&) {
    co_return api::object_ptr();
  }
}

task<api::object_ptr> drivers_state::read_csi_driver(std::string driver_name) {
  const auto call = apiserver::get(who(), {"storage.k8s.io", "v1", "csidrivers"}, {"", driver_name});
  const auto reply = co_await call_api(call);
  if (reply->ok()) co_return reply->object.pointer();
  if (reply->code != 404) throw step_error(std::string(reply->message()));
  co_return api::object_ptr();
}

task<text_map> drivers_state::read_secret(corev1::secret_reference reference, const char* field) {
  const std::string secret(reference.name()), ns(reference.ns());
  if (secret.empty()) co_return text_map();
  const auto call = apiserver::get(who(), {"", "v1", "secrets"}, {ns, secret});
  try {
    const auto reply = co_await call_api_checked(call);
    co_return policies::node::secret_data(*reply->object);
  } catch (const step_error& error) {
    throw step_error(fmt::format("fetching {} {}/{} failed: {}", field, ns, secret, error.what()));
  }
}

task<text_map> drivers_state::fetch_tokens(shared<kubelet::volume_use> use, policies::volumes::driver_rules rules) {
  text_map context;
  if (rules.tokens.empty()) co_return context;
  const auto& pod = *use->pod;
  api::json::object by_audience;
  for (const auto& wanted : rules.tokens) {
    const std::pair key{std::string(pod.uid()), policies::node::token_need{wanted.audience, wanted.seconds}};
    const auto now = env->now();
    if (!tokens.contains(key) || tokens[key].refresh <= now) {
      const auto call = apiserver::create_subresource(who(), {"", "v1", "serviceaccounts"},
                                                      {std::string(pod.ns()), policies::node::service_account_of(pod)},
                                                      "token", policies::node::token_request(pod, key.second));
      shared<apiserver::reply> reply;
      try {
        reply = co_await call_api_checked(call);
      } catch (const step_error& error) {
        if (!tokens.contains(key) || tokens[key].expires <= now)
          throw step_error(fmt::format("failed to fetch token: {}", error.what()));
        by_audience[wanted.audience] = tokens[key].status; // The next publication retries.
        continue;
      }
      const authenticationv1::token_request_status status(reply->object->status());
      const auto expires = status.expiration_timestamp().value_or(now + std::chrono::seconds(wanted.seconds));
      tokens[key] = {{{"token", status.token()}, {"expirationTimestamp", api::format_time(expires)}},
                     policies::node::token_refresh_time(now, expires),
                     expires};
    }
    by_audience[wanted.audience] = tokens[key].status;
  }
  context["csi.storage.k8s.io/serviceAccount.tokens"] = api::json::serialize(by_audience);
  co_return context;
}

} // namespace troupe::actors::csi
