#include "actors/kubelet/csi/driver_registry.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "net/csi/client.hpp"
#include "policies/framework/health/problems/csi_node_outdated.hpp"
#include "policies/framework/health/problems/csi_sync_failed.hpp"
#include "policies/framework/health/problems/plugin_registration_failed.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <filesystem>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

namespace troupe::actors::csi {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

/// The first check of a CSIDriver follows after the shortest period that the API accepts.
constexpr std::chrono::seconds first_limit_check{10}, limit_check_interval{60};
constexpr std::uint64_t looks_between_entries = 60;
const apiserver::resource_path csi_nodes_path{"storage.k8s.io", "v1", "csinodes"};

} // namespace

task<> run_periodic(caf::local_actor& self, task<> steps, std::string subject) {
  const auto done = co_await kubelet::try_steps(std::move(steps));
  health::reporter(self).set(health::csi_sync_failed, subject, done ? "" : done.error().message());
}

/// Returns the identity of each socket by its path.
std::map<std::string, std::string> driver_registry::list_sockets() {
  const auto root = kubelet::standard_directory(config_.home).socket_directory("plugins_registry");
  auto current = net::process::settled_version(root);
  if (current && current == listed_version_) return listing_;
  listing_.clear();
  std::error_code error, ignored;
  for (const auto& entry : fs::recursive_directory_iterator(root, error)) {
    // The directory's version does not cover subdirectories or the targets of links.
    if (entry.is_symlink(ignored) || entry.is_directory(ignored)) current.reset();
    if (entry.path().filename().string().starts_with('.')) continue;
    struct stat s{};
    if (::stat(entry.path().c_str(), &s) != 0 || !S_ISSOCK(s.st_mode)) continue;
    listing_[entry.path().string()] = fmt::format("{}.{}.{}", s.st_ino, s.st_ctim.tv_sec, s.st_ctim.tv_nsec);
  }
  listed_version_ = error ? std::nullopt : current;
  return listing_;
}

bool driver_registry::scan() {
  auto there = list_sockets();
  std::vector<std::string> left;
  for (auto& [socket, each] : sockets_) {
    auto found = there.find(socket);
    if (!each.busy && found == there.end()) health::reporter(self_).set(health::plugin_registration_failed, socket, "");
    if (!each.busy && (found == there.end() || found->second != each.identity)) left.push_back(socket);
  }
  for (auto& socket : left)
    start_task(unregister(socket));
  // Deleting a Node deletes its CSINode, and the kubelet then recreates only the Node.
  const bool repeats_writes = api_ && ++scans_ % looks_between_entries == 0;
  if (repeats_writes)
    for (auto& [driver_name, d] : drivers_)
      start_task(run_periodic(self_, write_node_objects(d), driver_name));
  for (auto& [driver_name, d] : drivers_)
    if (auto& next = limits_[driver_name].next_check; api_ && next <= env_.now()) {
      next = env_.now() + limit_check_interval;
      start_task(run_periodic(self_, check_limit(d), "csidrivers/" + driver_name));
    }
  for (auto& [socket, identity] : there) {
    auto& each = sockets_[socket];
    if (each.busy || each.registered || each.next > env_.now()) continue;
    each.busy = true;
    each.identity = identity;
    start_task(register_plugin(socket));
  }
  return repeats_writes;
}

task<> driver_registry::register_plugin(std::string socket) {
  // CSI drivers wait for the API server. Other plugins do not, or a running DRA driver would lose its ResourceSlices.
  if (!api_) {
    bool is_other_plugin = false;
    const auto read_type = [&] {
      net::csi::client plugin(socket);
      const auto info = plugin.call(net::csi::registration::InfoRequest{});
      is_other_plugin = info && info->type() != "CSIPlugin";
    };
    co_await workers_.run(socket, read_type);
    sockets_[socket].busy = false;
    sockets_[socket].registered = is_other_plugin;
    if (!is_other_plugin) co_return;
    health::reporter(self_).set(health::plugin_registration_failed, socket, "");
    if (config_.others) config_.others(socket, true);
    co_return;
  }
  auto registration = kubelet::try_steps(register_driver(socket));
  const auto done = co_await registration;
  auto& each = sockets_[socket];
  each.busy = false;
  each.registered = done.has_value();
  health::reporter(self_).set(health::plugin_registration_failed, socket, done ? "" : done.error().message());
  if (each.registered) co_return;
  spdlog::warn("drivers: registration_failed node={} socket={} why=\"{}\"", config_.node, socket,
               done.error().message());
  each.next = env_.now() + std::chrono::duration_cast<api::duration>(each.backoff.next());
}

task<> driver_registry::register_driver(std::string socket) {
  driver_ptr d;
  const auto identify = [&] {
    if (auto found = kubelet::or_throw(meet(socket))) d = std::make_shared<const driver>(std::move(*found));
  };
  co_await workers_.run(socket, identify);
  if (!d) { // This is another kind of plugin.
    if (config_.others) config_.others(socket, true);
    co_return;
  }
  auto written = kubelet::try_steps(write_node_objects(d));
  const auto done = co_await written;
  if (done) {
    drivers_[d->about.name] = d;
    limits_[d->about.name] = {env_.now(), env_.now() + first_limit_check};
    sockets_[socket].driver = d;
    spdlog::info("drivers: registered node={} driver={}", config_.node, d->about.name);
  }
  const auto notify_driver = [&] {
    const auto notified = welcome(socket, done ? "" : done.error().message());
    kubelet::or_throw(done);
    kubelet::or_throw(notified);
  };
  co_await workers_.run(socket, notify_driver);
}

/// Tells the API of the driver: first the Node, whose labels say where it is, then its CSINode.
task<> driver_registry::write_node_objects(driver_ptr d) {
  const auto node = co_await api_.get(kubelet::api_paths::nodes, "", config_.node);
  if (auto valid = volumes::check_driver_registration(*node, d->about); !valid)
    throw step_error(valid.error().message());
  if (const auto changes = volumes::node_changes(*node, d->about); !changes.empty()) {
    const auto patch = apiserver::merge_patch(api_.user(), kubelet::api_paths::nodes, node->key(), changes);
    co_await api_.execute_checked(patch);
  }
  const auto get_csi_node = apiserver::get(api_.user(), csi_nodes_path, {"", config_.node});
  // Drivers that register at the same time conflict, and a registrar exits if it is notified of an error.
  for (int attempts_left = 5;; --attempts_left) {
    const auto present = co_await api_.execute(get_csi_node);
    if (!present->ok() && present->code != 404) throw step_error(apiserver::failure_message(present));
    const auto* stored = present->ok() ? &*present->object : nullptr;
    const bool outdated = stored && volumes::has_outdated_entry(*stored, d->about);
    const auto body =
        outdated ? volumes::without_driver(*stored, d->about.name) : volumes::with_driver(stored, *node, d->about);
    if (stored && text::equal_json(body, stored->body())) break;
    const auto write = stored ? apiserver::update(api_.user(), csi_nodes_path, body)
                              : apiserver::create(api_.user(), csi_nodes_path, body);
    const auto reply = co_await api_.execute(write);
    if (reply->ok() && !outdated) break;
    if (!reply->ok() && reply->code != 409) throw step_error(apiserver::failure_message(reply));
    if (attempts_left == 0) throw step_error("the CSINode keeps changing");
  }
}

task<> driver_registry::unregister(std::string socket) {
  auto gone = std::move(sockets_[socket]);
  sockets_.erase(socket);
  if (config_.others) config_.others(socket, false);
  if (!gone.driver) co_return;
  const auto removed = gone.driver->about.name;
  // During an upgrade, two instances of a driver can have their own sockets.
  for (const auto& each : sockets_)
    if (const auto& other = each.second.driver; other && other->about.name == removed) {
      drivers_[removed] = other;
      co_return;
    }
  drivers_.erase(removed);
  limits_.erase(removed);
  health::reporter(self_).set(health::csi_sync_failed, removed, "");
  health::reporter(self_).set(health::csi_sync_failed, "csidrivers/" + removed, "");
  spdlog::info("drivers: left node={} driver={}", config_.node, removed);
  auto removal = kubelet::try_steps(remove_from_csi_node(removed));
  const auto done = co_await removal;
  if (!done) health::reporter(self_).record(health::csi_node_outdated, removed, done.error().message());
}

task<> driver_registry::remove_from_csi_node(std::string driver_name) {
  const auto present = co_await api_.get(csi_nodes_path, "", config_.node);
  if (drivers_.contains(driver_name)) co_return;
  const auto write = apiserver::update(api_.user(), csi_nodes_path, volumes::without_driver(*present, driver_name));
  co_await api_.execute_checked(write);
  const auto node = co_await api_.get(kubelet::api_paths::nodes, "", config_.node);
  const auto changes = volumes::node_changes_without(*node, driver_name);
  const bool is_registering = std::ranges::any_of(sockets_, [](const auto& each) { return each.second.busy; });
  if (changes.empty() || is_registering || drivers_.contains(driver_name)) co_return;
  const auto patch = apiserver::merge_patch(api_.user(), kubelet::api_paths::nodes, node->key(), changes);
  co_await api_.execute_checked(patch);
}

task<api::object_ptr> driver_registry::read_csi_driver(std::string driver_name) {
  const auto call = apiserver::get(api_.user(), {"storage.k8s.io", "v1", "csidrivers"}, {"", driver_name});
  const auto reply = co_await api_.execute(call);
  if (reply->ok()) co_return reply->object.pointer();
  if (reply->code != 404) throw step_error(apiserver::failure_message(reply));
  co_return api::object_ptr();
}

task<> driver_registry::check_limit(driver_ptr d) {
  const auto csi_driver = co_await read_csi_driver(d->about.name);
  const auto period = volumes::limit_update_period(csi_driver.get());
  if (!period || !drivers_.contains(d->about.name)) co_return;
  auto& schedule = limits_[d->about.name];
  if (env_.now() - schedule.updated >= *period) {
    schedule.updated = env_.now();
    start_task(update_limit(d));
  }
  schedule.next_check = std::min<api::time_point>(schedule.next_check, schedule.updated + *period);
}

task<> driver_registry::update_limit(driver_ptr d) {
  if (!drivers_.contains(d->about.name) || std::exchange(limits_[d->about.name].busy, true)) co_return;
  error_or<net::csi::v1::NodeGetInfoResponse> info;
  const auto read_info = [&] { info = d->client->call(net::csi::v1::NodeGetInfoRequest{}); };
  co_await workers_.run(d->about.name, read_info);
  const auto current = find(d->about.name);
  if (!current) co_return;
  limits_[d->about.name].busy = false;
  if (!info) co_return spdlog::warn("drivers: node_info_failed driver={} why=\"{}\"", d->about.name, info.error());
  if (current->client != d->client || current->about.volumes_max == info->max_volumes_per_node()) co_return;
  const auto changed = std::make_shared<driver>(*current);
  changed->about.volumes_max = info->max_volumes_per_node();
  drivers_[d->about.name] = changed;
  kubelet::start_repeated(write_node_objects(changed)); // `scan` repeats this after a failure.
}

driver_ptr driver_registry::find(std::string_view driver_name) const {
  auto found = drivers_.find(driver_name);
  return found == drivers_.end() ? nullptr : found->second;
}

driver_ptr driver_registry::driver_for(const api::object& volume) const {
  if (auto found = find(volumes::driver_of(volume))) return found;
  throw step_error(unregistered(volumes::driver_of(volume)));
}

api::json::object driver_registry::describe() const {
  const auto driver_state = [](const auto& each) {
    return api::json::object{
        {"name", each.first}, {"nodeID", each.second->about.node_id}, {"stages", each.second->stages}};
  };
  const auto socket_state = [](const auto& each) {
    const auto& [path, state] = each;
    return api::json::object{
        {"path", path}, {"driver", state.driver ? state.driver->about.name : ""}, {"busy", state.busy}};
  };
  return {{"drivers", listed(drivers_, driver_state)}, {"sockets", listed(sockets_, socket_state)}};
}

} // namespace troupe::actors::csi
