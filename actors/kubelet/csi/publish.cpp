#include "actors/framework/base/error.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include <fmt/format.h>
#include <set>

/// Volumes on their last step into a pod, the first time and whenever their driver wants to renew them.
namespace troupe::actors::csi {

namespace volumes = policies::volumes;

caf::result<std::string> drivers_state::publish_volume(const shared<kubelet::volume_use>& use) {
  auto answer = self->make_promise<std::string>();
  auto place = directory_of(*use);
  auto on_done = [=, this](const outcome<std::string>& done) mutable {
    if (done && active_pods.contains(use->directory)) published[place] = {use, false};
    // The staged mount may have ended with the driver's process, so the pod's next attempt stages it again.
    if (const auto found = ready.find(volumes::unique_name(*use->what.volume)); !done && found != ready.end())
      found->second.staged = false;
    done ? answer.deliver(*done) : answer.deliver(make_error(errc::runtime_failed, done.error()));
  };
  start_task(bring(use, on_done));
  return answer;
}

task<> drivers_state::bring(shared<kubelet::volume_use> use, path_function done) {
  const auto& volume = *use->what.volume;
  const auto unique = volumes::unique_name(volume);
  const auto by = find(volumes::driver_of(volume));
  text_map secrets, context;
  try {
    if (!by) throw step_error(unregistered(volumes::driver_of(volume)));
    const auto reference = corev1::persistent_volume(volume).spec().csi().node_publish_secret_ref();
    secrets = co_await read_secret(reference, "nodePublishSecretRef");
    const auto rules = ready[unique].rules;
    context = co_await fetch_tokens(use, rules);
    if (rules.tokens_in_secrets) {
      context.merge(secrets);
      secrets = std::exchange(context, {});
    }
  } catch (const step_error& error) {
    done(tl::unexpected(std::string(error.what())));
    co_return;
  }
  const auto& prepared = ready[unique];
  const auto order = std::make_shared<mount_order>(
      mount_order{config.home, config.node, use, by, prepared.rules, prepared.attached, secrets, context});
  pool->submit(unique, [this, order, done, queued = env->now()]() -> std::function<std::function<void()>()> {
    // If the pod has released its volumes in the meantime, nothing would unpublish this one.
    if (const auto reason = reason_to_skip(*order->use, queued); !reason.empty()) {
      done(tl::unexpected(reason));
      return {};
    }
    order->stop = active_pods.at(order->use->directory).get_token();
    return [order, done]() -> std::function<void()> { return [done, path = publish(*order)] { done(path); }; };
  });
}

void drivers_state::renew() {
  std::set<std::string, std::less<>> names;
  for (auto& [place, each] : published)
    names.emplace(volumes::driver_of(*each.use->what.volume));
  for (auto& driver_name : names)
    start_steps(renew_driver(driver_name)); // The timer retries.
}

task<> drivers_state::renew_driver(std::string driver_name) {
  const auto csi_driver = co_await read_csi_driver(driver_name);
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
    renew_one(place);
}

void drivers_state::renew_one(const std::string& place) {
  auto& each = published.at(place);
  each.busy = true;
  start_task(bring(each.use, [this, place, use = each.use](const outcome<std::string>& done) {
    auto found = published.find(place);
    if (found == published.end()) return;
    found->second.busy = false;
    if (done) return;
    events::record(
        config.recorder, who(), "kubelet", config.node, *use->pod, true, "FailedMount",
        fmt::format("MountVolume.SetUp failed for volume \"{}\" : {}", use->what.volume->name(), done.error()));
  }));
}

/// The pod gives its volumes back: nothing of them is renewed any more.
void drivers_state::forget(const std::string& pod_directory) {
  if (const auto pod = active_pods.extract(pod_directory)) pod.mapped().request_stop();
  std::erase_if(published, [&](auto& each) { return each.second.use->directory == pod_directory; });
  auto uid = pod_directory.substr(pod_directory.rfind('/') + 1);
  std::erase_if(tokens, [&](auto& each) { return each.first.first == uid; });
}

} // namespace troupe::actors::csi
