#include "actors/framework/health/problem_kind.hpp"
#include "actors/kubelet/csi/drivers.hpp"
#include "policies/kubelet/volumes/node_drivers.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <utility>

/// How drivers are found: each listens on a socket in the folder `plugins_registry`, and is asked there.
namespace troupe::actors::csi {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

constexpr health::problem_kind csi_node_outdated{
    "CSINodeOutdated", "Remove the driver from the node's CSINode, or start the driver again."};
constexpr health::problem_kind plugin_registration_failed{
    "PluginRegistrationFailed", "Check the plugin's pod. If the plugin was uninstalled, remove the socket.",
    std::chrono::seconds(120), true};

constexpr std::chrono::milliseconds first_pause{500};
constexpr std::chrono::seconds longest_pause{15};
/// The first check of a CSIDriver follows after the shortest period that the API accepts.
constexpr std::chrono::seconds first_limit_check{10}, limit_check_interval{60};
constexpr std::uint64_t looks_between_entries = 60;
const apiserver::resource_path nodes_path{"", "v1", "nodes"}, csi_nodes_path{"storage.k8s.io", "v1", "csinodes"};

/// The sockets there, each with what changes when somebody else listens. A few files: it takes microseconds.
std::map<std::string, std::string> sockets_in(const std::string& folder) {
  std::map<std::string, std::string> out;
  std::error_code ignored;
  for (auto& entry : fs::recursive_directory_iterator(folder, ignored)) {
    if (entry.path().filename().string().starts_with('.')) continue;
    struct stat s{};
    if (::stat(entry.path().c_str(), &s) != 0 || !S_ISSOCK(s.st_mode)) continue;
    out[entry.path().string()] = fmt::format("{}.{}.{}", s.st_ino, s.st_ctim.tv_sec, s.st_ctim.tv_nsec);
  }
  return out;
}

} // namespace

void drivers_state::look() {
  auto there = sockets_in(config.home + "/plugins_registry");
  std::vector<std::string> left;
  for (auto& [socket, each] : doors) {
    auto found = there.find(socket);
    if (!each.busy && found == there.end()) plugin_registration_failed.set(*self, socket, "");
    if (!each.busy && (found == there.end() || found->second != each.identity)) left.push_back(socket);
  }
  for (auto& socket : left)
    leave(socket);
  if (!api) return; // Nobody could be told.
  // Whoever deletes a node takes its CSINode away with it, and the kubelet makes the node anew.
  if (++looks % looks_between_entries == 0)
    for (auto& [driver_name, d] : known)
      start_task(run_periodic(enter(d, [](const std::string&) {}), driver_name));
  if (looks % looks_between_entries == 0 && !in_use.empty()) reported.reset();
  for (auto& [driver_name, d] : known)
    if (auto& next = limits[driver_name].next_check; next <= env->now()) {
      next = env->now() + limit_check_interval;
      start_task(run_periodic(check_limit(d), "csidrivers/" + driver_name));
    }
  for (auto& [socket, identity] : there) {
    auto& each = doors[socket];
    if (each.busy || each.registered || each.next > env->now()) continue;
    each.busy = true;
    each.identity = identity;
    pool->submit(socket, [this, socket = socket] {
      return [this, socket]() -> std::function<void()> {
        return [this, socket, found = meet(socket)]() mutable { met(socket, std::move(found)); };
      };
    });
  }
}

void drivers_state::finish_registration(const std::string& socket, const std::string& problem) {
  auto& each = doors[socket];
  each.busy = false;
  each.registered = problem.empty();
  plugin_registration_failed.set(*self, socket, problem);
  if (each.registered) return;
  spdlog::warn("drivers: registration_failed node={} socket={} why=\"{}\"", config.node, socket, problem);
  each.pause = std::clamp<caf::timespan>(2 * each.pause, first_pause, longest_pause);
  each.next = env->now() + std::chrono::duration_cast<api::duration>(each.pause);
}

void drivers_state::met(const std::string& socket, outcome<std::optional<driver>> found) {
  if (!found) return finish_registration(socket, found.error());
  auto& identified = *found;
  if (!identified) { // Another kind of plugin.
    if (config.others) config.others(socket, true);
    return finish_registration(socket, {});
  }
  auto d = std::make_shared<const driver>(std::move(*identified));
  const auto finish = [this, socket, d](const std::string& problem) {
    if (problem.empty()) {
      known[d->about.name] = d;
      limits[d->about.name] = {env->now(), env->now() + first_limit_check};
      doors[socket].driver = d;
      spdlog::info("drivers: registered node={} driver={}", config.node, d->about.name);
    }
    pool->submit(socket, [this, socket, problem] {
      return [this, socket, problem]() -> std::function<void()> {
        const auto notified = welcome(socket, problem);
        const auto error = notified || !problem.empty() ? problem : notified.error();
        return [this, socket, error] { finish_registration(socket, error); };
      };
    });
  };
  start_steps(enter(d, finish), finish);
}

/// Tells the API of the driver: first the Node, whose labels say where it is, then its CSINode.
task<> drivers_state::enter(driver_ptr d, failure done) {
  const auto get_node = apiserver::get(who(), nodes_path, {"", config.node});
  const auto node = co_await call_api_checked(get_node);
  if (const auto error = volumes::registration_error(*node->object, d->about); !error.empty()) throw step_error(error);
  if (const auto changes = volumes::node_changes(*node->object, d->about); !changes.empty()) {
    const auto patch = apiserver::merge_patch(who(), nodes_path, node->object->key(), changes);
    co_await call_api_checked(patch);
  }
  const auto get_csi_node = apiserver::get(who(), csi_nodes_path, {"", config.node});
  // Drivers that register at the same time conflict, and a registrar exits if it is notified of an error.
  for (int attempts_left = 5;; --attempts_left) {
    const auto present = co_await call_api(get_csi_node);
    if (!present->ok() && present->code != 404) throw step_error(std::string(present->message()));
    const auto* stored = present->ok() ? &*present->object : nullptr;
    const bool outdated = stored && volumes::has_outdated_entry(*stored, d->about);
    const auto body = outdated ? volumes::without_driver(*stored, d->about.name)
                               : volumes::with_driver(stored, *node->object, d->about);
    if (stored && body == stored->body()) break;
    const auto write =
        stored ? apiserver::update(who(), csi_nodes_path, body) : apiserver::create(who(), csi_nodes_path, body);
    const auto reply = co_await call_api(write);
    if (reply->ok() && !outdated) break;
    if (!reply->ok() && reply->code != 409) throw step_error(std::string(reply->message()));
    if (attempts_left == 0) throw step_error("the CSINode keeps changing");
  }
  done(std::string());
}

void drivers_state::leave(const std::string& socket) {
  auto gone = std::move(doors[socket]);
  doors.erase(socket);
  if (config.others) config.others(socket, false);
  if (!gone.driver) return;
  const auto removed = gone.driver->about.name;
  // During an upgrade, two instances of a driver can have their own sockets.
  for (const auto& [path, other] : doors)
    if (other.driver && other.driver->about.name == removed) {
      known[removed] = other.driver;
      return;
    }
  known.erase(removed);
  limits.erase(removed);
  for (const auto& subject : {removed, "csidrivers/" + removed})
    health::reporter(*self).clear("CSISyncFailed", subject);
  spdlog::info("drivers: left node={} driver={}", config.node, removed);
  start_steps(remove_from_csi_node(removed),
              [this, removed](const std::string& error) { csi_node_outdated.record(*self, removed, error); });
}

task<> drivers_state::remove_from_csi_node(std::string driver_name) {
  const auto read = apiserver::get(who(), csi_nodes_path, {"", config.node});
  const auto present = co_await call_api_checked(read);
  if (known.contains(driver_name)) co_return;
  const auto write = apiserver::update(who(), csi_nodes_path, volumes::without_driver(*present->object, driver_name));
  co_await call_api_checked(write);
  const auto get_node = apiserver::get(who(), nodes_path, {"", config.node});
  const auto node = co_await call_api_checked(get_node);
  const auto changes = volumes::node_changes_without(*node->object, driver_name);
  const bool is_registering = std::ranges::any_of(doors, [](const auto& each) { return each.second.busy; });
  if (changes.empty() || is_registering || known.contains(driver_name)) co_return;
  const auto patch = apiserver::merge_patch(who(), nodes_path, node->object->key(), changes);
  co_await call_api_checked(patch);
}

task<> drivers_state::check_limit(driver_ptr d) {
  const auto csi_driver = co_await read_csi_driver(d->about.name);
  const auto period = volumes::limit_update_period(csi_driver.get());
  if (!period || !known.contains(d->about.name)) co_return;
  auto& schedule = limits[d->about.name];
  if (env->now() - schedule.updated >= *period) {
    schedule.updated = env->now();
    update_limit(d);
  }
  schedule.next_check = std::min<api::time_point>(schedule.next_check, schedule.updated + *period);
}

void drivers_state::update_limit(const driver_ptr& d) {
  if (!known.contains(d->about.name) || std::exchange(limits[d->about.name].busy, true)) return;
  const auto apply = [this, d](const net::csi::answer<net::csi::v1::NodeGetInfoResponse>& info) {
    const auto current = find(d->about.name);
    if (!current) return;
    limits[d->about.name].busy = false;
    if (!info) return spdlog::warn("drivers: node_info_failed driver={} why=\"{}\"", d->about.name, info.error());
    if (current->client != d->client || current->about.volumes_max == info->max_volumes_per_node()) return;
    const auto changed = std::make_shared<driver>(*current);
    changed->about.volumes_max = info->max_volumes_per_node();
    known[d->about.name] = changed;
    start_steps(enter(changed, [](const std::string&) {})); // `look` repeats this after a failure.
  };
  pool->submit(d->about.name, [d, apply] {
    return [d, apply]() -> std::function<void()> {
      return [apply, info = d->client->call(net::csi::v1::NodeGetInfoRequest{})] { apply(info); };
    };
  });
}

drivers_state::driver_ptr drivers_state::find(std::string_view driver_name) const {
  auto found = known.find(driver_name);
  return found == known.end() ? nullptr : found->second;
}

} // namespace troupe::actors::csi
