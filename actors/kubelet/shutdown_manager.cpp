#include "actors/kubelet/shutdown_manager.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace {

api::time_point steady_time(const shutdown_manager_state& s) {
  auto since = s.self->system().clock().now().time_since_epoch();
  return api::time_point(std::chrono::duration_cast<api::duration>(since));
}

} // namespace

void shutdown_manager_state::go_down() {
  auto mine = ++generation;
  spdlog::info("kubelet: machine_goes_down");
  actors::notify(kubelet, status_atom::value, true);
  self->request(kubelet, config.timeout, list_atom::value)
      .then(
          [this, mine](const shared<pod_list>& pods) {
            if (mine != generation) return;
            groups = policies::node::shutdown_groups(config.graces, *pods);
            end_group();
          },
          [this, mine](caf::error&) {
            if (mine == generation) end_group();
          });
}

void shutdown_manager_state::call_off() {
  ++generation;
  groups.clear();
  ending.clear();
  actors::notify(kubelet, status_atom::value, false);
}

void shutdown_manager_state::end_group() {
  ending.clear();
  quiet_since = {};
  if (groups.empty()) {
    spdlog::info("kubelet: pods_ended_for_shutdown");
    if (hold) hold->release();
    return;
  }
  auto& first = groups.front();
  deadline = steady_time(*this) + std::chrono::seconds(first.seconds);
  for (auto& pod : first.pods) {
    ending.emplace(pod->uid());
    actors::notify(kubelet, stop_atom::value, std::string(pod->uid()), first.seconds);
  }
  look();
}

void shutdown_manager_state::look() {
  self->request(config.runtime.pods, config.timeout, list_atom::value)
      .then(
          [this, mine = generation](const shared<runtime::inventory>& all) {
            if (mine != generation) return;
            judge(std::ranges::any_of(all->containers, [&](auto& c) {
              auto sandbox = std::ranges::find(all->sandboxes, c.sandbox, &runtime::sandbox_status::id);
              return c.state == runtime::container_state::running && sandbox != all->sandboxes.end() &&
                     ending.contains(sandbox->config.uid);
            }));
          },
          [this, mine = generation](caf::error&) {
            if (mine == generation) judge(true);
          });
}

void shutdown_manager_state::judge(bool containers_run) {
  auto next = [this] {
    groups.erase(groups.begin());
    end_group();
  };
  auto now = steady_time(*this);
  if (now >= deadline) return next();
  auto again = [this] { self->delayed_send(self, config.interval, tick_atom::value); };
  if (containers_run) return again();
  if (quiet_since == api::time_point{}) quiet_since = now;
  if (now - quiet_since >= config.farewell) return next();
  self->request(kubelet, config.timeout, list_atom::value)
      .then(
          [this, mine = generation, next, again](const shared<pod_list>& pods) {
            if (mine != generation) return;
            bool told = std::ranges::none_of(*pods, [&](auto& pod) { return ending.contains(pod->uid()); });
            told ? next() : again();
          },
          [this, mine = generation, again](caf::error&) {
            if (mine == generation) again();
          });
}

shutdown_manager_actor::behavior_type shutdown_manager(shutdown_manager_state::self_pointer self, environment_ptr env,
                                                       caf::actor kubelet, shutdown_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.kubelet = std::move(kubelet);
  s.config = std::move(config);
  auto me = caf::actor_cast<caf::actor>(self);
  if (s.config.hold) s.hold = s.config.hold([me](bool down) { actors::notify(me, status_atom::value, down); });
  tell_state(self, [self] {
    auto& now = self->state;
    return api::json::object{
        {"holdsTheMachine", now.hold != nullptr}, {"groupsLeft", now.groups.size()}, {"podsEnding", now.ending.size()}};
  });
  return {
      [=](status_atom, bool down) { down ? self->state.go_down() : self->state.call_off(); },
      [=](tick_atom) {
        if (!self->state.groups.empty()) self->state.look();
      },
  };
}

} // namespace troupe::actors::kubelet
