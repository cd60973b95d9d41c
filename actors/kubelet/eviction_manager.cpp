#include "actors/kubelet/eviction_manager.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/vitals.hpp"
#include <algorithm>
#include <filesystem>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

std::function<void(caf::error&)> eviction_manager_state::give_up() {
  return [this](caf::error& e) {
    busy = false;
    spdlog::warn("kubelet: pressure_not_relieved why=\"{}\"", text_of(e));
  };
}

void eviction_manager_state::look() {
  if (busy) return;
  auto machine = config.machine();
  auto now_short = node::shortages(config.thresholds, machine);
  auto before = pressure;
  pressure.see(now_short, env->now());
  if (!(pressure == before)) actors::notify(kubelet, status_atom::value, pressure);

  const auto capacity = machine.disk.capacity_bytes / 100;
  auto used = machine.disk.capacity_bytes - std::min(machine.disk.available_bytes, machine.disk.capacity_bytes);
  bool disk_short = !now_short.empty() &&
                    (now_short.front().what == node::signal::disk || now_short.front().what == node::signal::inodes);
  if (!disk_short) cleared = false;
  if (disk_short && !cleared) {
    cleared = true;
    return collect_images(machine.disk.capacity_bytes);
  }
  if (!now_short.empty()) return evict_for(now_short.front());
  if (capacity > 0 && used > capacity * static_cast<std::uint64_t>(config.images_high))
    collect_images(used - capacity * static_cast<std::uint64_t>(config.images_low));
}

void eviction_manager_state::collect_images(std::uint64_t bytes) {
  busy = true;
  self->request(config.runtime.images, config.timeout, list_atom::value)
      .then(
          [this, bytes](const shared<std::vector<runtime::image_info>>& all) {
            self->request(config.runtime.pods, config.timeout, list_atom::value)
                .then(
                    [this, bytes, all](const shared<runtime::inventory>& inventory) {
                      busy = false;
                      std::set<std::string> used;
                      for (auto& c : inventory->containers)
                        used.insert(c.image_id);
                      std::vector<node::image_gc::image> present;
                      for (auto& i : *all)
                        present.push_back({i.id, i.size_bytes});
                      images.see(present, used, env->now());
                      for (auto& i : images.choose(bytes, env->now())) {
                        spdlog::info("kubelet: unused_image_removed id={} bytes={}", i.id, i.size_bytes);
                        ++images_removed;
                        actors::notify(config.runtime.images, remove_atom::value, i.id);
                      }
                    },
                    give_up());
          },
          give_up());
}

void eviction_manager_state::evict_for(const node::shortage& s) {
  busy = true;
  self->request(kubelet, config.timeout, list_atom::value)
      .then(
          [this, s](const shared<pod_list>& pods) {
            self->request(config.runtime.pods, config.timeout, list_atom::value)
                .then([this, s, pods](const shared<runtime::inventory>& all) { measure(s, pods, all); }, give_up());
          },
          give_up());
}

namespace {

/// Containers that run, with their pods.
template <class Use> void each_running(const pod_list& pods, const runtime::inventory& all, Use use) {
  for (auto& pod : pods)
    for (auto& sandbox : all.sandboxes)
      if (sandbox.config.uid == pod->uid())
        for (auto& c : all.containers)
          if (c.sandbox == sandbox.id && c.state == runtime::container_state::running) use(pod, sandbox, c);
}

node::pod_use& use_of(std::vector<node::pod_use>& uses, const api::object_ptr& pod) {
  auto found = std::ranges::find(uses, pod, &node::pod_use::pod);
  return found != uses.end() ? *found : uses.emplace_back(node::pod_use{pod, {}, 0});
}

} // namespace

void eviction_manager_state::measure(const node::shortage& s, const shared<pod_list>& pods,
                                     const shared<runtime::inventory>& all) {
  if (s.what == node::signal::memory || s.what == node::signal::processes) {
    auto wanted = s.what == node::signal::memory ? runtime::detail::resources : runtime::detail::all;
    self->request(config.runtime.pods, config.timeout, stats_atom::value, wanted)
        .then(
            [this, s, pods, all](const shared<std::vector<runtime::container_usage>>& used) {
              std::vector<node::pod_use> uses;
              each_running(*pods, *all, [&](auto& pod, auto&, auto& c) {
                auto found = std::ranges::find(*used, c.id, &runtime::container_usage::id);
                if (found == used->end()) return;
                auto amount = s.what == node::signal::memory ? found->now.working_set_bytes : found->now.processes;
                use_of(uses, pod).containers[c.config.name] = static_cast<std::int64_t>(amount);
              });
              choose(s, std::move(uses));
            },
            give_up());
    return;
  }
  // In the order of `places`: each container by itself, and volumes of each pod.
  std::vector<std::pair<api::object_ptr, std::string>> owners;
  disk_limits places;
  for (auto& pod : *pods) {
    owners.emplace_back(pod, std::string());
    places.push_back({{}, INT64_MAX, {config.pods_dir + "/" + std::string(pod->uid())}, {}});
  }
  each_running(*pods, *all, [&](auto& pod, auto&, auto& c) {
    owners.emplace_back(pod, c.config.name);
    auto logs = std::filesystem::path(c.config.log_path).parent_path().string();
    places.push_back({{}, INT64_MAX, {logs}, {c.pid}});
  });
  self->request(config.disk, config.timeout, read_atom::value, share(std::move(places)))
      .then(
          [this, s, owners](const std::vector<std::int64_t>& bytes) {
            std::vector<node::pod_use> uses;
            for (std::size_t i = 0; i < owners.size() && i < bytes.size(); ++i) {
              auto& [pod, container] = owners[i];
              auto& use = use_of(uses, pod);
              (container.empty() ? use.others : use.containers[container]) += bytes[i];
            }
            choose(s, std::move(uses));
          },
          give_up());
}

void eviction_manager_state::choose(const node::shortage& s, std::vector<node::pod_use> uses) {
  busy = false;
  auto victim = node::choose_victim(s, std::move(uses));
  if (!victim) return;
  ++pods_evicted;
  spdlog::warn("kubelet: pod_evicted pod={} why=\"{}\"", victim->pod->key().text(), victim->message);
  actors::notify(kubelet, stop_atom::value, std::string(victim->pod->uid()), victim->message);
}

eviction_manager_actor::behavior_type eviction_manager(eviction_manager_state::self_pointer self, environment_ptr env,
                                                       caf::actor kubelet, eviction_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.kubelet = std::move(kubelet);
  s.config = std::move(config);
  self->delayed_send(self, s.config.interval, tick_atom::value);
  tell_state(self, [self] {
    auto& now = self->state;
    return api::json::object{{"memoryPressure", now.pressure.memory()},
                             {"diskPressure", now.pressure.disk()},
                             {"pidPressure", now.pressure.processes()},
                             {"imagesRemoved", now.images_removed},
                             {"podsEvicted", now.pods_evicted}};
  });
  return {
      [=](tick_atom) {
        self->delayed_send(self, self->state.config.interval, tick_atom::value);
        self->state.look();
      },
  };
}

} // namespace troupe::actors::kubelet
