#include "actors/kubelet/eviction_manager.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/kubelet_metrics.hpp"
#include "actors/kubelet/periodic_call.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/framework/health/problems/pressure_not_relieved.hpp"
#include <algorithm>
#include <filesystem>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {
/// An evicted pod has this long to free its resources before the next pod is evicted.
constexpr std::chrono::seconds victim_timeout{30};
} // namespace

task<> eviction_manager_state::relieve(task<> steps) {
  busy = true;
  try {
    co_await steps;
  } catch (const request_error& error) {
    health::reporter(*self).record(health::pressure_not_relieved, "", error.what());
  }
  busy = false;
}

void eviction_manager_state::look() {
  if (busy) return;
  auto machine = config.machine();
  auto now_short = node::shortages(config.thresholds, machine);
  auto before = pressure;
  pressure.see(now_short, env->now());
  if (!(pressure == before)) actors::notify(kubelet, pressure_atom::value, pressure);

  const auto capacity = machine.disk.capacity_bytes / 100;
  auto used = machine.disk.capacity_bytes - std::min(machine.disk.available_bytes, machine.disk.capacity_bytes);
  bool disk_short = !now_short.empty() &&
                    (now_short.front().what == node::signal::disk || now_short.front().what == node::signal::inodes);
  if (!disk_short) cleared = false;
  if (disk_short && !cleared) {
    cleared = true;
    return start_task(relieve(collect_images(machine.disk.capacity_bytes)));
  }
  if (!now_short.empty()) return start_task(relieve(evict_for(now_short.front())));
  if (capacity > 0 && used > capacity * static_cast<std::uint64_t>(config.images_high))
    start_task(relieve(collect_images(used - capacity * static_cast<std::uint64_t>(config.images_low))));
  else if (!tracking)
    start_task(track_images_in_background());
}

/// The age and the last use of an image must be known before the disk is full.
task<> eviction_manager_state::track_images_in_background() {
  tracking = true;
  try {
    const std::set<std::string> none;
    co_await track_images(none);
  } catch (const request_error& error) {
    spdlog::debug("kubelet: images_not_listed why=\"{}\"", error.what()); // The node's status reports the runtime.
  }
  tracking = false;
}

task<> eviction_manager_state::track_images(std::set<std::string> pinned) {
  const auto all = co_await cri().list_images();
  const auto inventory = co_await cri().list();
  std::set<std::string> used;
  for (const auto& c : inventory->containers) {
    used.insert(c.image_id);
    for (const auto& mount : c.config.mounts) {
      if (mount.image.empty()) continue;
      pinned.insert(mount.image);
      if (const auto name = policies::oci::parse_reference(mount.image))
        pinned.insert(name->digest.empty() ? name->text() : name->name() + "@" + name->digest);
    }
  }
  std::vector<node::image_gc::image> present;
  const auto is_pinned = [&](const std::string& image) { return pinned.contains(image); };
  for (const auto& i : *all) {
    present.push_back({i.id, i.size_bytes});
    if (i.pinned || is_pinned(i.id) || std::ranges::any_of(i.tags, is_pinned) ||
        std::ranges::any_of(i.digests, is_pinned))
      used.insert(i.id);
  }
  images.see(present, used, env->now());
}

task<> eviction_manager_state::collect_images(std::uint64_t bytes) {
  const auto pinned = config.pinned_images ? config.pinned_images() : std::set<std::string>();
  if (!pinned) {
    health::reporter(*self).record(health::pressure_not_relieved, "", pinned.error().message());
    co_return;
  }
  co_await track_images(*pinned);
  const auto unused = images.choose(bytes, env->now(), cleared);
  for (const auto& i : unused) {
    try {
      co_await cri().remove_image(i.id);
      spdlog::info("kubelet: unused_image_removed id={} bytes={}", i.id, i.size_bytes);
      ++images_removed;
    } catch (const request_error& error) {
      health::reporter(*self).record(health::pressure_not_relieved, i.id, error.what());
    }
  }
}

namespace {

struct pod_container {
  api::object_ptr pod;
  const runtime::container_status* status;
};

std::vector<pod_container> running_containers(const pod_list& pods, const runtime::inventory& all) {
  std::vector<pod_container> out;
  for (const auto& pod : pods)
    for (const auto& sandbox : all.sandboxes)
      if (sandbox.config.uid == pod->uid())
        for (const auto& c : all.containers)
          if (c.sandbox == sandbox.id && c.state == runtime::container_state::running) out.push_back({pod, &c});
  return out;
}

/// Lists the directory of each pod, then the logs and the writable layer of each container.
shared<disk_limits> directories_to_measure(const std::string& pods_dir, const pod_list& pods,
                                           const std::vector<pod_container>& running, bool inodes) {
  disk_limits places;
  for (const auto& pod : pods)
    places.push_back({{}, INT64_MAX, {pods_dir + "/" + std::string(pod->uid())}, {}, inodes});
  for (const auto& c : running) {
    const auto logs = std::filesystem::path(c.status->config.log_path).parent_path().string();
    places.push_back({{}, INT64_MAX, {logs}, {c.status->pid}, inodes});
  }
  return share(std::move(places));
}

node::pod_use& use_of(std::vector<node::pod_use>& uses, const api::object_ptr& pod) {
  auto found = std::ranges::find(uses, pod, &node::pod_use::pod);
  return found != uses.end() ? *found : uses.emplace_back(node::pod_use{pod, {}, 0});
}

} // namespace

task<> eviction_manager_state::evict_for(node::shortage s) {
  const auto pods = co_await owner().active_pods();
  const bool is_stopping = std::ranges::any_of(*pods, [&](const auto& pod) { return pod->uid() == last_victim; });
  if (is_stopping && std::chrono::abs(env->now() - last_eviction) < victim_timeout) co_return;
  const auto all = co_await cri().list();
  const auto running = running_containers(*pods, *all);
  std::vector<node::pod_use> uses;
  const bool memory = s.what == node::signal::memory;
  if (memory || s.what == node::signal::processes) {
    const auto wanted = memory ? runtime::detail::resources : runtime::detail::all;
    const auto used = co_await cri().stats(wanted);
    for (const auto& c : running)
      if (auto found = std::ranges::find(*used, c.status->id, &runtime::container_usage::id); found != used->end())
        use_of(uses, c.pod).containers[c.status->config.name] =
            static_cast<std::int64_t>(memory ? found->now.working_set_bytes : found->now.processes);
  } else {
    const auto places = directories_to_measure(config.pods_dir, *pods, running, s.what == node::signal::inodes);
    const disk_client files(self->core(), config.disk, config.timeout);
    auto bytes = co_await files.measure(places);
    bytes.resize(places->size());
    std::size_t next = 0;
    for (const auto& pod : *pods)
      use_of(uses, pod).others += bytes[next++];
    for (const auto& c : running)
      use_of(uses, c.pod).containers[c.status->config.name] += bytes[next++];
  }
  cleared = false; // More images may be unused or old enough before the next eviction.
  // The measurement may have waited for the removal of the previous victim's files.
  const auto remaining = node::shortages(config.thresholds, config.machine());
  if (std::ranges::count(remaining, s.what, &node::shortage::what) == 0) co_return;
  std::erase_if(uses, [&](const auto& use) { return use.pod->uid() == last_victim; });
  const auto victim = node::choose_victim(s, std::move(uses));
  if (!victim) co_return;
  last_victim = victim->pod->uid();
  last_eviction = env->now();
  ++pods_evicted;
  kubelet_metrics::instance().count_eviction(s.what);
  spdlog::warn("kubelet: pod_evicted pod={} why=\"{}\"", victim->pod->key().text(), victim->message);
  actors::notify(kubelet, evict_atom::value, std::string(victim->pod->uid()), victim->message);
}

task_actor::behavior_type eviction_manager(eviction_manager_state::self_pointer self, environment_ptr env,
                                           pod_control_actor kubelet, eviction_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.kubelet = std::move(kubelet);
  s.config = std::move(config);
  start_task(s.track_images_in_background());
  periodic_call{self->core(), "check_pressure", s.config.interval, [&s] { s.look(); }}.start();
  tell_state(self, [self] {
    auto& now = self->state;
    return api::json::object{{"memoryPressure", now.pressure.memory()},
                             {"diskPressure", now.pressure.disk()},
                             {"pidPressure", now.pressure.processes()},
                             {"imagesRemoved", now.images_removed},
                             {"podsEvicted", now.pods_evicted}};
  });
  return no_messages();
}

} // namespace troupe::actors::kubelet
