#include "actors/kubelet/devices/claims.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/csi/client.hpp"
#include "net/devices/client.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/framework/health/problems/claim_cleanup_failed.hpp"
#include "policies/framework/health/problems/claim_record_unreadable.hpp"
#include "policies/framework/health/problems/resource_slices_not_removed.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::devices {

// Claims are prepared and unprepared by workers, those of one claim one after another. A claim's file is written
// before its drivers are asked and removed after they have let go, so that nothing stays prepared after a crash.

namespace {

using kubelet::step_error;
using policies::dra::held_claim;

const apiserver::resource_path resource_claims_path{"resource.k8s.io", "v1", "resourceclaims"};

std::string claim_file(const std::string& home, const held_claim& claim) {
  return fmt::format("{}/claims/{}.json", home, claim.uid);
}

/// These three block.
error_or<> keep_claim(const std::string& home, const held_claim& claim) {
  return runtime::files::write_durably(claim_file(home, claim), api::json::serialize(claim.document()));
}

error_or<> prepare_at(const net::devices::dra_client& driver, const net::devices::dra::Request& request,
                      const std::string& driver_name, std::vector<held_claim::prepared_device>& out) {
  auto answer = driver.prepare(request);
  if (!answer) return failure("NodePrepareResources", answer.error());
  auto& claim = request.claims(0);
  for (auto& entry : answer->claims()) {
    if (entry.uid() != claim.uid()) continue;
    if (auto& why = entry.result().error(); !why.empty())
      return failure(fmt::format("NodePrepareResources failed for ResourceClaim {}: {}", claim.name(), why));
    for (auto& each : entry.result().devices())
      out.push_back({{each.request_names().begin(), each.request_names().end()},
                     {each.cdi_device_ids().begin(), each.cdi_device_ids().end()},
                     driver_name,
                     each.pool_name(),
                     each.device_name(),
                     each.share_id()});
    return {};
  }
  return failure("NodePrepareResources skipped 1 ResourceClaims");
}

error_or<> unprepare_at(const net::devices::dra_client& driver, const net::devices::dra::Request& request) {
  auto answer = driver.unprepare(request);
  if (!answer) return failure("NodeUnprepareResources", answer.error());
  auto& claim = request.claims(0);
  for (auto& entry : answer->claims()) {
    if (entry.uid() != claim.uid()) continue;
    auto& why = entry.result().error();
    if (why.empty()) return {};
    return failure(fmt::format("NodeUnprepareResources failed for ResourceClaim {}: {}", claim.name(), why));
  }
  return failure("NodeUnprepareResources skipped 1 ResourceClaims");
}

net::devices::dra::Request request_about(const held_claim& claim) {
  net::devices::dra::Request out;
  auto& entry = *out.add_claims();
  entry.set_namespace_(claim.ns);
  entry.set_name(claim.name);
  entry.set_uid(claim.uid);
  return out;
}

std::vector<net::devices::dra_client> clients_for(const held_claim& claim, const claims_state::driver_map& drivers) {
  std::vector<net::devices::dra_client> out;
  for (auto& name : claim.drivers) {
    auto found = drivers.find(name);
    if (found == drivers.end() || found->second.registration.empty())
      throw step_error(fmt::format("DRA driver {} is not registered", name));
    out.push_back({found->second.socket, found->second.service});
  }
  return out;
}

api::json::object describe_claims(const claims_state& s) {
  return {{"drivers", listed(s.drivers,
                             [](auto& each) {
                               return api::json::object{{"name", each.first}, {"there", !each.second.away_since}};
                             })},
          {"claims", listed(s.held, [](auto& each) { return each.second.document(); })}};
}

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
    problem = kept.error().message();
  net::csi::registration::RegistrationStatus status;
  status.set_plugin_registered(problem.empty());
  status.set_error(problem);
  (void)door.call(status); // It may be gone again.
  if (problem.empty()) return out;
  spdlog::warn("resource_claims: registration_failed socket={} why=\"{}\"", socket, problem);
  return {true};
}

} // namespace

void claims_state::load() {
  for (auto& file : runtime::files::names(config.home + "/claims")) {
    auto text = runtime::files::read(config.home + "/claims/" + file).value_or("");
    auto claim = held_claim::read(api::parse_stored(text));
    if (file == claim.uid + ".json")
      held[claim.uid] = claim;
    else if (file.ends_with(".json"))
      health::reporter(*self).record(health::claim_record_unreadable, file, "its devices will not be unprepared");
  }
  for (auto& driver_name : runtime::files::names(config.home + "/drivers"))
    drivers[driver_name].away_since = env->now();
  arm();
}

task<shared<kubelet::device_grant>> claims_state::prepare(object_handle pod, std::string container) {
  const auto entries = policies::dra::claims_of(pod->body());
  for (const auto& entry : entries) {
    if (entry.claim.empty())
      throw step_error(fmt::format("pod \"{}\": ResourceClaim not created yet", pod->key().text()));
    api::object_ptr claim;
    try {
      claim = co_await api.get(resource_claims_path, pod->ns(), entry.claim);
    } catch (const step_error& error) {
      throw step_error(fmt::format("fetch ResourceClaim {}: {}", entry.claim, error.what()));
    }
    const auto wanted = kubelet::or_throw(policies::dra::hold(*pod, entry, *claim));
    co_await prepare_claim(wanted);
  }
  auto given = grant(*pod, container);
  if (!given) throw step_error("the pod has terminated");
  co_return given;
}

/// The drivers are called for each pod, because a reboot may have undone their preparation.
task<> claims_state::prepare_claim(const held_claim& wanted) {
  auto clients = clients_for(wanted, drivers); // A missing driver fails the request before it waits for the lane.
  const auto home = config.home;
  auto claim = wanted;
  error_or<> done;
  const auto read_state = [&] {
    clients = clients_for(wanted, drivers);
    if (const auto found = held.find(wanted.uid); found != held.end()) claim = found->second;
    claim.pods.insert(wanted.pods.begin(), wanted.pods.end());
    claim.drivers.insert(wanted.drivers.begin(), wanted.drivers.end());
  };
  const auto call_drivers = [&] {
    kubelet::or_throw(keep_claim(home, claim));
    std::vector<held_claim::prepared_device> given;
    for (auto driver_name = wanted.drivers.begin(); const auto& each : clients)
      if (done) done = prepare_at(each, request_about(claim), *driver_name++, given);
    if (!done) return;
    claim.prepared = true;
    claim.devices = std::move(given);
    done = keep_claim(home, claim);
  };
  co_await workers->run(wanted.uid, read_state, call_drivers);
  held[claim.uid] = claim;
  kubelet::or_throw(done);
}

shared<kubelet::device_grant> claims_state::grant(const api::object& pod, const std::string& container) const {
  const auto spec = policies::node::container_named(pod, container).spec;
  std::set<std::string> names;
  for (auto& entry : policies::dra::claims_of(pod.body())) {
    auto found = std::ranges::find_if(held, [&](auto& each) {
      return each.second.name == entry.claim && each.second.pods.contains(std::string(pod.uid()));
    });
    if (found == held.end() || !found->second.prepared) return {};
    if (spec)
      names.merge(policies::dra::cdi_devices_of(policies::dra::requests_used_by(pod, spec, entry), found->second));
  }
  kubelet::device_grant out;
  out.cdi_devices.assign(names.begin(), names.end());
  return share(std::move(out));
}

task<> claims_state::release(std::string pod) {
  while (true) {
    const auto next = std::ranges::find_if(held, [&](auto& each) { return each.second.pods.contains(pod); });
    if (next == held.end()) co_return;
    co_await release_claim(pod, next->first);
  }
}

task<> claims_state::release_claim(std::string pod, std::string uid) {
  const auto home = config.home;
  held_claim claim{{}, {}, uid};
  std::vector<net::devices::dra_client> clients;
  const auto read_state = [&] {
    if (const auto found = held.find(uid); found != held.end()) claim = found->second;
    claim.pods.erase(pod);
    if (claim.pods.empty()) clients = clients_for(claim, drivers);
  };
  const auto call_drivers = [&] {
    if (!claim.pods.empty()) return kubelet::or_throw(keep_claim(home, claim));
    for (const auto& each : clients)
      kubelet::or_throw(unprepare_at(each, request_about(claim)));
    // After a failure the file stays, so that the claim is unprepared again.
    (void)net::owned::directory(home + "/claims").remove(claim.uid + ".json");
  };
  co_await workers->run(uid, read_state, call_drivers);
  if (claim.pods.empty())
    held.erase(uid);
  else
    held[uid] = claim;
}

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
    // All sockets are probed again when any driver leaves. That must not interrupt the streams of the others.
    if (const auto& old = drivers[met.name]; old.registration != socket || old.socket != met.driver.socket)
      monitor->disconnect(met.name);
    monitor->connect(met.name, met.driver.socket);
    drivers[met.name] = met.driver;
    spdlog::info("resource_claims: registered driver={}", met.name);
  }
  arm();
}

task<> claims_state::release_orphan(std::string pod) {
  auto released = kubelet::try_steps(release(pod));
  const auto done = co_await released;
  health::reporter(*self).set(health::claim_cleanup_failed, pod, done ? "" : done.error().message());
  if (!done) orphans.insert(pod);
  arm();
}

void claims_state::arm() {
  if (!drivers.empty() || !silent.empty() || !orphans.empty()) timer.start(config.interval);
}

void claims_state::look() {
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
    if (each.away_since)
      monitor->disconnect(driver_name);
    else
      monitor->connect(driver_name, each.socket);
  }
  sync_health();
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
    co_return health::reporter(*self).record(health::resource_slices_not_removed, driver_name, error.what());
  }
  auto found = drivers.find(driver_name);
  if (found == drivers.end() || !found->second.away_since) co_return;
  spdlog::info("resource_claims: slices_removed driver={}", driver_name);
  // It may listen again without making its socket in the registry anew.
  if (!found->second.registration.empty()) silent.insert(found->second.registration);
  drivers.erase(found);
  arm();
  const auto known = config.home + "/drivers";
  const auto forget_driver = [&] { (void)net::owned::directory(known).remove(driver_name); };
  co_await workers->run(driver_name, forget_driver);
}

claims_actor::behavior_type resource_claims(claims_state::self_pointer self, environment_ptr env,
                                            const directory::directory_actor& dir, claims_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.workers = std::make_unique<kubelet::task_workers>(self, s.env);
  const auto on_update = [me = weak_handle<claims_actor>(self)] { me.notify(changed_atom::value); };
  s.monitor = std::make_unique<health_monitor>(health::reporter(*self), on_update);
  s.load();
  s.api.bind(dependencies(self, dir), s.config.node, s.config.call_timeout);
  tell_state(self, [self] { return describe_claims(self->state); });
  using grant_ptr = shared<kubelet::device_grant>;
  return {
      [self](start_atom, const object_handle& pod, const std::string& container) -> caf::result<grant_ptr> {
        if (auto known = container.empty() ? grant_ptr{} : self->state.grant(*pod, container)) return known;
        return self->respond_with(self->state.prepare(pod, container));
      },
      [self](watch_atom, const object_handle& pod, const caf::actor& subscriber) {
        self->state.monitor->subscribe(pod, subscriber);
        self->state.sync_health();
      },
      [self](changed_atom) { self->state.sync_health(); },
      [self](remove_atom, const std::string& pod) { return self->respond_with(self->state.release(pod)); },
      [self](list_atom, const std::vector<std::string>& living) {
        for (auto& [uid, claim] : self->state.held)
          for (auto& pod : claim.pods)
            if (std::ranges::find(living, pod) == living.end()) self->state.orphans.insert(pod);
        self->state.arm();
      },
      [self](read_atom) { return share(held_claims(self->state.held)); },
      [self](offer_atom, const std::string& socket, bool there) { self->state.offered(socket, there); },
      [self](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.workers->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::devices
