#include "actors/framework/events/recorder.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/views/authentication_v1.hpp"
#include <fmt/format.h>
#include <set>

/// Volumes on their last step into a pod, the first time and whenever their driver wants to renew them.
namespace troupe::actors::csi {

namespace volumes = policies::volumes;

task<std::string> drivers_state::publish_volume(shared<kubelet::volume_use> use) {
  try {
    auto path = co_await call_publish(use);
    if (active_pods.contains(use->directory)) published[directory_of(*use)] = {use, false};
    co_return path;
  } catch (const step_error&) {
    // The staged mount may have ended with the driver's process, so the pod's next attempt stages it again.
    if (const auto found = ready.find(volumes::unique_name(*use->what.volume)); found != ready.end())
      found->second.staged = false;
    throw;
  }
}

task<std::string> drivers_state::call_publish(shared<kubelet::volume_use> use) {
  const auto& volume = *use->what.volume;
  const auto unique = volumes::unique_name(volume);
  const auto by = registry->driver_for(volume);
  const auto reference = corev1::persistent_volume(volume).spec().csi().node_publish_secret_ref();
  auto secrets = co_await read_secret(reference, "nodePublishSecretRef");
  const auto rules = ready[unique].rules;
  auto context = co_await fetch_tokens(use, rules);
  if (rules.tokens_in_secrets) {
    context.merge(secrets);
    secrets = std::exchange(context, {});
  }
  mount_order order{config.home, config.node, use, by, ready[unique].rules, ready[unique].attached, secrets, context};
  const auto queued = env->now();
  const auto check_pod = [&] {
    // If the pod has released its volumes in the meantime, nothing would unpublish this one.
    check_needed(*use, queued);
    order.stop = active_pods.at(use->directory).get_token();
  };
  std::string path;
  const auto call_driver = [&] { path = kubelet::or_throw(publish(order)); };
  co_await workers->run(unique, check_pod, call_driver);
  co_return path;
}

task<text_map> drivers_state::read_secret(corev1::secret_reference reference, const char* field) {
  const std::string secret(reference.name()), ns(reference.ns());
  if (secret.empty()) co_return text_map();
  try {
    const auto found = co_await api.get(kubelet::api_paths::secrets, ns, secret);
    co_return policies::node::secret_data(*found);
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
      const auto call = apiserver::create_subresource(api.user(), {"", "v1", "serviceaccounts"},
                                                      {std::string(pod.ns()), policies::node::service_account_of(pod)},
                                                      "token", policies::node::token_request(pod, key.second));
      api::object_ptr reply;
      try {
        reply = co_await api.execute_checked(call);
      } catch (const step_error& error) {
        if (!tokens.contains(key) || tokens[key].expires <= now)
          throw step_error(fmt::format("failed to fetch token: {}", error.what()));
        by_audience[wanted.audience] = tokens[key].status; // The next publication retries.
        continue;
      }
      const authenticationv1::token_request_status status(reply->status());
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

void drivers_state::renew() {
  std::set<std::string, std::less<>> names;
  for (auto& [place, each] : published)
    names.emplace(volumes::driver_of(*each.use->what.volume));
  for (auto& driver_name : names)
    kubelet::start_repeated(renew_driver(driver_name));
}

task<> drivers_state::renew_driver(std::string driver_name) {
  const auto csi_driver = co_await registry->read_csi_driver(driver_name);
  const auto rules = volumes::rules_of(csi_driver.get());
  if (!rules.republish) co_return;
  std::vector<std::string> places;
  for (const auto& each : published)
    if (const auto& volume = *each.second.use->what.volume;
        !each.second.busy && volumes::driver_of(volume) == driver_name) {
      ready[volumes::unique_name(volume)].rules = rules;
      places.push_back(each.first);
    }
  for (const auto& place : places)
    start_task(renew_one(place));
}

task<> drivers_state::renew_one(std::string place) {
  published.at(place).busy = true;
  const auto use = published.at(place).use;
  try {
    co_await call_publish(use);
  } catch (const step_error& error) {
    if (published.contains(place))
      events::record(
          config.recorder, api.user(), "kubelet", config.node, *use->pod, true, "FailedMount",
          fmt::format("MountVolume.SetUp failed for volume \"{}\" : {}", use->what.volume->name(), error.what()));
  }
  if (const auto found = published.find(place); found != published.end()) found->second.busy = false;
}

/// The pod gives its volumes back: nothing of them is renewed any more.
void drivers_state::forget(const std::string& pod_directory) {
  if (const auto pod = active_pods.extract(pod_directory)) pod.mapped().request_stop();
  std::erase_if(published, [&](auto& each) { return each.second.use->directory == pod_directory; });
  auto uid = pod_directory.substr(pod_directory.rfind('/') + 1);
  std::erase_if(tokens, [&](auto& each) { return each.first.first == uid; });
}

} // namespace troupe::actors::csi
