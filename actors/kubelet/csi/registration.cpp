#include "actors/kubelet/csi/drivers.hpp"
#include "policies/kubelet/volumes/node_drivers.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

/// How drivers are found: each listens on a socket in the folder `plugins_registry`, and is asked there.
namespace troupe::actors::csi {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

constexpr std::chrono::milliseconds first_pause{500};
constexpr std::chrono::minutes longest_pause{2};
constexpr std::uint64_t looks_between_entries = 60;
const apiserver::resource_path nodes_path{"", "v1", "nodes"}, csi_nodes_path{"storage.k8s.io", "v1", "csinodes"};

/// The sockets there, each with what changes when somebody else listens. A few files: it takes microseconds.
std::map<std::string, std::string> sockets_in(const std::string& folder) {
  std::map<std::string, std::string> out;
  std::error_code ignored;
  for (auto& entry : fs::recursive_directory_iterator(folder, ignored)) {
    struct stat s {};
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
    if (!each.busy && (found == there.end() || found->second != each.identity)) left.push_back(socket);
  }
  for (auto& socket : left)
    leave(socket);
  if (!api) return; // Nobody could be told.
  // Whoever deletes a node takes its CSINode away with it, and the kubelet makes the node anew.
  if (++looks % looks_between_entries == 0)
    for (auto& [name, d] : known)
      enter(d, [](const std::string&) {});
  for (auto& [socket, identity] : there) {
    auto& each = doors[socket];
    if (each.busy || each.identity == identity || each.next > env->now()) continue;
    each.busy = true;
    pool->submit(socket, [this, socket = socket, identity = identity] {
      return [this, socket, identity]() -> std::function<void()> {
        auto found = meet(socket);
        return
            [this, socket, identity, found = std::move(found)]() mutable { met(socket, identity, std::move(found)); };
      };
    });
  }
}

void drivers_state::met(const std::string& socket, const std::string& identity, outcome<std::optional<driver>> found) {
  auto done = [this, socket, identity](const std::string& problem) {
    auto& each = doors[socket];
    each.busy = false;
    if (problem.empty()) {
      each.identity = identity;
      each.pause = {};
      return;
    }
    spdlog::warn("drivers: registration_failed node={} socket={} why=\"{}\"", config.node, socket, problem);
    each.pause = std::clamp<caf::timespan>(2 * each.pause, first_pause, longest_pause);
    each.next = env->now() + std::chrono::duration_cast<api::duration>(each.pause);
  };
  if (!found) return done(found.error());
  if (!*found) { // Another kind of plugin.
    if (config.others) config.others(socket, true);
    return done({});
  }
  auto d = std::make_shared<const driver>(std::move(**found));
  enter(d, [this, socket, d, done](const std::string& problem) {
    if (problem.empty()) {
      known[d->about.name] = d;
      doors[socket].driver = d->about.name;
      spdlog::info("drivers: registered node={} driver={}", config.node, d->about.name);
    }
    done(problem);
    pool->submit(socket, [socket, problem] {
      return [socket, problem]() -> std::function<void()> {
        welcome(socket, problem);
        return {};
      };
    });
  });
}

/// Tells the API of the driver: first the Node, whose labels say where it is, then its CSINode.
void drivers_state::enter(const driver_ptr& d, failure done) {
  ask(
      apiserver::get(who(), nodes_path, {"", config.node}),
      [=, this](const apiserver::reply& reply) {
        if (!reply.ok()) return done(std::string(reply.message()));
        auto node = reply.object.pointer();
        auto changes = volumes::node_changes(*node, d->about);
        if (changes.empty()) return enter_csi_node(d, node, done);
        ask(
            apiserver::merge_patch(who(), nodes_path, node->key(), changes),
            [=, this](const apiserver::reply& changed) {
              if (!changed.ok()) return done(std::string(changed.message()));
              enter_csi_node(d, node, done);
            },
            done);
      },
      done);
}

void drivers_state::enter_csi_node(const driver_ptr& d, const api::object_ptr& node, failure done) {
  ask(
      apiserver::get(who(), csi_nodes_path, {"", config.node}),
      [=, this](const apiserver::reply& reply) {
        if (!reply.ok() && reply.code != 404) return done(std::string(reply.message()));
        auto body = volumes::with_driver(reply.ok() ? reply.object.pointer().get() : nullptr, *node, d->about);
        if (reply.ok() && body == reply.object->body()) return done({});
        auto call = reply.ok() ? apiserver::update(who(), csi_nodes_path, std::move(body))
                               : apiserver::create(who(), csi_nodes_path, std::move(body));
        ask(
            call,
            [done](const apiserver::reply& written) {
              done(written.ok() ? std::string() : std::string(written.message()));
            },
            done);
      },
      done);
}

void drivers_state::leave(const std::string& socket) {
  auto gone = std::move(doors[socket]);
  doors.erase(socket);
  if (config.others) config.others(socket, false);
  auto found = known.find(gone.driver);
  if (found == known.end()) return;
  known.erase(found);
  spdlog::info("drivers: left node={} driver={}", config.node, gone.driver);
  auto ignore = [](const std::string&) {}; // It is entered anew when it comes back.
  ask(
      apiserver::get(who(), csi_nodes_path, {"", config.node}),
      [=, this, left = gone.driver](const apiserver::reply& reply) {
        if (!reply.ok() || known.contains(left)) return;
        ask(
            apiserver::update(who(), csi_nodes_path, volumes::without_driver(*reply.object, left)),
            [](const apiserver::reply&) {}, ignore);
      },
      ignore);
}

drivers_state::driver_ptr drivers_state::find(std::string_view driver_name) const {
  auto found = known.find(driver_name);
  return found == known.end() ? nullptr : found->second;
}

} // namespace troupe::actors::csi
