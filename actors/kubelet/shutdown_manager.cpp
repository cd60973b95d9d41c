#include "actors/kubelet/shutdown_manager.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace {

bool any_container_runs(const runtime::inventory& all, const std::set<std::string, std::less<>>& pods) {
  return std::ranges::any_of(all.containers, [&](const auto& c) {
    const auto sandbox = std::ranges::find(all.sandboxes, c.sandbox, &runtime::sandbox_status::id);
    return c.state == runtime::container_state::running && sandbox != all.sandboxes.end() &&
           pods.contains(sandbox->config.uid);
  });
}

} // namespace

void shutdown_manager_state::on_host_status(bool shutting_down) {
  ++generation;
  actors::notify(kubelet, host_shutdown_atom::value, shutting_down);
  ending.clear();
  if (!shutting_down) return groups.clear();
  spdlog::info("kubelet: machine_goes_down");
  auto shutdown = stop_pods();
  shutdown.cancel_if([this, started = generation] { return started != generation; });
  start_task(std::move(shutdown));
}

task<> shutdown_manager_state::stop_pods() {
  try {
    const auto pods = co_await owner().active_pods().or_error();
    if (pods) groups = policies::node::shutdown_groups(config.graces, **pods);
    while (!groups.empty()) {
      co_await stop_first_group();
      groups.erase(groups.begin());
      ending.clear();
    }
  } catch (const task_cancelled&) {
    co_return;
  }
  spdlog::info("kubelet: pods_ended_for_shutdown");
  if (hold) hold->release();
}

/// Waits until the containers have exited and the API knows that, or until the group's grace period ends.
task<> shutdown_manager_state::stop_first_group() {
  const auto seconds = groups.front().seconds;
  const auto deadline = self->clock().now() + std::chrono::seconds(seconds);
  for (const auto& pod : groups.front().pods) {
    ending.emplace(pod->uid());
    actors::notify(kubelet, shutdown_atom::value, std::string(pod->uid()), seconds);
  }
  const auto is_ending = [this](const auto& pod) { return ending.contains(pod->uid()); };
  auto exited_at = deadline;
  while (true) {
    const auto all = co_await cri().list().or_error();
    const auto now = self->clock().now();
    if (now >= deadline) co_return;
    if (all && !any_container_runs(**all, ending)) {
      exited_at = std::min(exited_at, now);
      if (now - exited_at >= config.farewell) co_return;
      const auto pods = co_await owner().active_pods().or_error();
      if (pods && std::ranges::none_of(**pods, is_ending)) co_return;
    }
    co_await wait_for(self->core(), config.interval);
  }
}

shutdown_manager_actor::behavior_type shutdown_manager(shutdown_manager_state::self_pointer self, environment_ptr env,
                                                       pod_control_actor kubelet, shutdown_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.kubelet = std::move(kubelet);
  s.config = std::move(config);
  const shutdown_manager_actor me(self);
  if (s.config.hold) s.hold = s.config.hold([me](bool down) { actors::notify(me, status_atom::value, down); });
  tell_state(self, [self] {
    auto& now = self->state;
    return api::json::object{
        {"holdsTheMachine", now.hold != nullptr}, {"groupsLeft", now.groups.size()}, {"podsEnding", now.ending.size()}};
  });
  return {[self](status_atom, bool down) { self->state.on_host_status(down); }};
}

} // namespace troupe::actors::kubelet
