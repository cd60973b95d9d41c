#include "actors/framework/health/problem_kind.hpp"
#include "actors/kubelet/devices/claims.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/csi/client.hpp"
#include "net/devices/dra_client.hpp"
#include "net/owned/directory.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

/// How drivers of dynamic resource allocation come and go.
namespace troupe::actors::devices {

namespace {

constexpr health::problem_kind claim_cleanup_failed{"ClaimCleanupFailed", "Check that the DRA driver runs on the node.",
                                                    std::chrono::seconds(300)};
constexpr health::problem_kind resource_slices_not_removed{"ResourceSlicesNotRemoved",
                                                           "Check the API server and its admission webhooks."};

/// It becomes the name of a file and part of a field selector.
bool is_driver_name(std::string_view name) {
  auto plain = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
  return !name.empty() && name.size() <= 63 && plain(name.front()) &&
         std::ranges::all_of(name, [&](char c) { return plain(c) || c == '-' || c == '.'; });
}

struct greeting {
  bool answered = false;
  std::string name = {}; ///< empty: no driver that can be used
  claims_state::driver driver = {};
};

/// Blocks. The driver's name is on the disk before it is told that it is in use.
greeting meet_driver(const std::string& socket, const std::string& home) {
  net::csi::client door(socket);
  auto info = door.call(net::csi::registration::InfoRequest{});
  if (!info || info->type() != "DRAPlugin") return {info.has_value()};
  greeting out{true, info->name(), {socket, info->endpoint().empty() ? socket : info->endpoint(), {}, {}}};
  for (auto& version : info->supported_versions())
    if (version == "v1.DRAPlugin" || (version == "v1beta1.DRAPlugin" && out.driver.service.empty()))
      out.driver.service = version;
  std::string problem;
  if (!is_driver_name(out.name))
    problem = fmt::format("\"{}\" is not a valid driver name", out.name);
  else if (out.driver.service.empty())
    problem = "the plugin supports neither v1.DRAPlugin nor v1beta1.DRAPlugin";
  else if (auto kept = runtime::files::make_directories(home + "/drivers/" + out.name, 0700); !kept)
    problem = kept.error();
  net::csi::registration::RegistrationStatus status;
  status.set_plugin_registered(problem.empty());
  status.set_error(problem);
  (void)door.call(status); // It may be gone again.
  if (problem.empty()) return out;
  spdlog::warn("resource_claims: registration_failed socket={} why=\"{}\"", socket, problem);
  return {true};
}

} // namespace

void claims_state::offered(const std::string& socket, bool there) {
  silent.erase(socket);
  if (there) {
    sockets.insert(socket);
    return start_task(greet(socket));
  }
  sockets.erase(socket);
  for (auto& [driver_name, each] : drivers) {
    if (each.registration != socket) continue;
    spdlog::info("resource_claims: left driver={}", driver_name);
    each.registration.clear();
    if (!each.away_since) each.away_since = env->now();
    // During an update two of a driver run side by side: the other one takes over.
    silent = sockets;
  }
}

task<> claims_state::greet(std::string socket) {
  const auto home = config.home;
  greeting met;
  const auto call_driver = [&] { met = meet_driver(socket, home); };
  co_await workers->run(socket, call_driver);
  if (!sockets.contains(socket)) co_return;
  if (!met.answered) silent.insert(socket);
  if (!met.name.empty()) {
    drivers[met.name] = met.driver;
    spdlog::info("resource_claims: registered driver={}", met.name);
  }
  arm();
}

task<> claims_state::release_orphan(std::string pod) {
  auto released = kubelet::error_of(release(pod));
  const auto error = co_await released;
  claim_cleanup_failed.set(*self, pod, error);
  if (!error.empty()) orphans.insert(pod);
  arm();
}

void claims_state::arm() {
  if (armed || (drivers.empty() && silent.empty() && orphans.empty())) return;
  armed = true;
  self->delayed_send(self, config.interval, tick_atom::value);
}

void claims_state::look() {
  armed = false;
  for (auto& socket : std::exchange(silent, {}))
    start_task(greet(socket));
  for (auto& pod : std::exchange(orphans, {}))
    start_task(release_orphan(pod));
  for (auto& [driver_name, each] : drivers) {
    // One that was killed leaves its sockets behind.
    if (!each.registration.empty() && net::devices::dra_client{each.socket, each.service}.listens())
      each.away_since.reset();
    else if (!each.away_since)
      each.away_since = env->now();
    else if (env->now() - *each.away_since >= config.wipe_delay)
      start_task(wipe(driver_name));
  }
  arm();
}

/// Pods must not come for devices that nobody prepares. A driver that comes back publishes them again.
task<> claims_state::wipe(std::string driver_name) {
  auto call = *apiserver::list(apiserver::node(config.node), {"resource.k8s.io", "v1", "resourceslices"});
  call.what = apiserver::verb::remove_collection;
  call.query["fieldSelector"] = fmt::format("spec.nodeName={},spec.driver={}", config.node, driver_name);
  const auto removal = share(std::move(call));
  try {
    co_await api.execute_checked(removal);
  } catch (const kubelet::step_error& error) {
    co_return resource_slices_not_removed.record(*self, driver_name, error.what());
  }
  auto found = drivers.find(driver_name);
  if (found == drivers.end() || !found->second.away_since) co_return;
  spdlog::info("resource_claims: slices_removed driver={}", driver_name);
  // It may listen again without making its socket in the registry anew.
  if (!found->second.registration.empty()) silent.insert(found->second.registration);
  drivers.erase(found);
  (void)net::owned::directory(config.home + "/drivers").remove(driver_name);
  arm();
}

} // namespace troupe::actors::devices
