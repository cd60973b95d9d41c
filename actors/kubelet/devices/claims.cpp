#include "actors/kubelet/devices/claims.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/devices/dra_client.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <algorithm>
#include <fmt/format.h>

/// Claims are prepared and unprepared by workers, those of one claim one after another. A claim's file is written
/// before its drivers are asked and removed after they have let go, so that nothing stays prepared after a crash.
namespace troupe::actors::devices {

namespace {

constexpr health::problem_kind claim_record_unreadable{
    "ClaimRecordUnreadable", "Release the devices with their DRA driver, and remove the file."};

using policies::dra::held_claim;

std::string claim_file(const std::string& home, const held_claim& claim) {
  return fmt::format("{}/claims/{}.json", home, claim.uid);
}

/// These three block, and say what went wrong.
std::string keep_claim(const std::string& home, const held_claim& claim) {
  auto done = runtime::files::make_directories(home + "/claims", 0700);
  if (done) done = runtime::files::write(claim_file(home, claim), api::json::serialize(claim.document()));
  return done ? "" : done.error();
}

std::string prepare_at(const net::devices::dra_client& driver, const net::devices::dra::Request& request,
                       const std::string& driver_name, std::vector<held_claim::prepared_device>& out) {
  auto answer = driver.prepare(request);
  if (!answer) return "NodePrepareResources: " + answer.error();
  auto& claim = request.claims(0);
  for (auto& entry : answer->claims()) {
    if (entry.uid() != claim.uid()) continue;
    if (auto& why = entry.result().error(); !why.empty())
      return fmt::format("NodePrepareResources failed for ResourceClaim {}: {}", claim.name(), why);
    for (auto& each : entry.result().devices())
      out.push_back({{each.request_names().begin(), each.request_names().end()},
                     {each.cdi_device_ids().begin(), each.cdi_device_ids().end()},
                     driver_name,
                     each.pool_name(),
                     each.device_name(),
                     each.share_id()});
    return {};
  }
  return "NodePrepareResources skipped 1 ResourceClaims";
}

std::string unprepare_at(const net::devices::dra_client& driver, const net::devices::dra::Request& request) {
  auto answer = driver.unprepare(request);
  if (!answer) return "NodeUnprepareResources: " + answer.error();
  auto& claim = request.claims(0);
  for (auto& entry : answer->claims()) {
    if (entry.uid() != claim.uid()) continue;
    auto& why = entry.result().error();
    return why.empty() ? why : fmt::format("NodeUnprepareResources failed for ResourceClaim {}: {}", claim.name(), why);
  }
  return "NodeUnprepareResources skipped 1 ResourceClaims";
}

net::devices::dra::Request request_about(const held_claim& claim) {
  net::devices::dra::Request out;
  auto& entry = *out.add_claims();
  entry.set_namespace_(claim.ns);
  entry.set_name(claim.name);
  entry.set_uid(claim.uid);
  return out;
}

tl::expected<std::vector<net::devices::dra_client>, std::string> clients_for(const held_claim& claim,
                                                                             const claims_state::driver_map& drivers) {
  std::vector<net::devices::dra_client> out;
  for (auto& name : claim.drivers) {
    auto found = drivers.find(name);
    if (found == drivers.end() || found->second.registration.empty())
      return tl::unexpected(fmt::format("DRA driver {} is not registered", name));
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

} // namespace

void claims_state::load() {
  for (auto& file : runtime::files::names(config.home + "/claims")) {
    auto text = runtime::files::read(config.home + "/claims/" + file).value_or("");
    auto claim = held_claim::read(api::parse_stored(text));
    if (file == claim.uid + ".json")
      held[claim.uid] = claim;
    else if (file.ends_with(".json"))
      claim_record_unreadable.record(*self, file, "its devices will not be unprepared");
  }
  for (auto& driver_name : runtime::files::names(config.home + "/drivers"))
    drivers[driver_name].away_since = env->now();
  arm();
}

runtime::worker_pool& claims_state::workers() {
  if (!pool) pool.emplace(self, env);
  return *pool;
}

void claims_state::ask(const apiserver::call_ptr& call, std::function<void(const apiserver::reply&)> then,
                       const done_function& failed) {
  if (!api) return failed("the API server is not available");
  self->request(api, config.call_timeout, call_atom::value, call)
      .then([then = std::move(then)](const shared<apiserver::reply>& reply) { then(*reply); },
            [failed](caf::error& e) { failed(text_of(e)); });
}

/// The pod's claims from that one on, one after another.
void claims_state::prepare(const object_handle& pod, std::size_t index, const done_function& done) {
  auto entries = policies::dra::claims_of(pod->body());
  if (index == entries.size()) return done({});
  auto entry = entries[index];
  if (entry.claim.empty()) return done(fmt::format("pod \"{}\": ResourceClaim not created yet", pod->key().text()));
  done_function unread = [=](const std::string& why) {
    done(fmt::format("fetch ResourceClaim {}: {}", entry.claim, why));
  };
  auto call = apiserver::get(apiserver::node(config.node), {"resource.k8s.io", "v1", "resourceclaims"},
                             {std::string(pod->ns()), std::string(entry.claim)});
  ask(
      call,
      [=, this](const apiserver::reply& reply) {
        if (!reply.ok()) return unread(std::string(reply.message()));
        auto wanted = policies::dra::hold(*pod, entry, *reply.object);
        if (!wanted) return done(wanted.error());
        prepare_claim(*wanted, [=, this](auto& why) { why.empty() ? prepare(pod, index + 1, done) : done(why); });
      },
      [pod, unread](const std::string& why) { unread(why); }); // The entry's texts are the pod's.
}

/// Drivers are asked for each pod: what they had prepared may have gone with a restart of the machine.
void claims_state::prepare_claim(const held_claim& wanted, const done_function& done) {
  if (auto clients = clients_for(wanted, drivers); !clients) return done(clients.error());
  workers().submit(wanted.uid, [=, this]() -> std::function<std::function<void()>()> {
    auto found = held.find(wanted.uid);
    auto claim = found == held.end() ? wanted : found->second;
    claim.pods.insert(wanted.pods.begin(), wanted.pods.end());
    claim.drivers.insert(wanted.drivers.begin(), wanted.drivers.end());
    return [=, this, home = config.home, clients = clients_for(wanted, drivers)]() mutable -> std::function<void()> {
      auto why = clients ? keep_claim(home, claim) : clients.error();
      if (!why.empty()) return [=] { done(why); };
      std::vector<held_claim::prepared_device> given;
      for (auto driver_name = wanted.drivers.begin(); auto& each : *clients)
        if (why.empty()) why = prepare_at(each, request_about(claim), *driver_name++, given);
      if (why.empty()) {
        claim.prepared = true;
        claim.devices = std::move(given);
        why = keep_claim(home, claim);
      }
      return [=, this] {
        held[claim.uid] = claim;
        done(why);
      };
    };
  });
}

shared<kubelet::device_grant> claims_state::grant(const api::object& pod, const std::string& container) const {
  const auto spec = policies::node::container_named(pod, container).spec;
  std::set<std::string> names;
  for (auto& entry : policies::dra::claims_of(pod.body())) {
    auto found = std::ranges::find_if(held, [&](auto& each) {
      return each.second.name == entry.claim && each.second.pods.contains(std::string(pod.uid()));
    });
    if (found == held.end() || !found->second.prepared) return {};
    if (spec) names.merge(policies::dra::cdi_devices_of(spec.document(), entry.name, found->second));
  }
  kubelet::device_grant out;
  out.cdi_devices.assign(names.begin(), names.end());
  return share(std::move(out));
}

void claims_state::release(const std::string& pod, const done_function& done) {
  auto next = std::ranges::find_if(held, [&](auto& each) { return each.second.pods.contains(pod); });
  if (next == held.end()) return done({});
  workers().submit(next->first, [=, this, uid = next->first]() -> std::function<std::function<void()>()> {
    auto found = held.find(uid);
    auto claim = found == held.end() ? held_claim{{}, {}, uid} : found->second;
    claim.pods.erase(pod);
    return [=, this, home = config.home, clients = clients_for(claim, drivers)]() -> std::function<void()> {
      auto why = !claim.pods.empty() ? keep_claim(home, claim) : clients ? "" : clients.error();
      if (claim.pods.empty() && clients) {
        for (auto& each : *clients)
          if (why.empty()) why = unprepare_at(each, request_about(claim));
        // After a failure the file stays, so that the claim is unprepared again.
        if (why.empty()) (void)net::owned::directory(home + "/claims").remove(claim.uid + ".json");
      }
      return [=, this] {
        if (!why.empty()) return done(why);
        if (claim.pods.empty())
          held.erase(uid);
        else
          held[uid] = claim;
        release(pod, done);
      };
    };
  });
}

claims_actor::behavior_type resource_claims(claims_state::self_pointer self, environment_ptr env,
                                            const directory::directory_actor& dir, claims_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  s.load();
  dependencies(self, dir).bind("apiserver", s.api);
  tell_state(self, [self] { return describe_claims(self->state); });
  using grant_ptr = shared<kubelet::device_grant>;
  return {
      [self](start_atom, const object_handle& pod, const std::string& container) -> caf::result<grant_ptr> {
        if (auto known = container.empty() ? grant_ptr{} : self->state.grant(*pod, container)) return known;
        auto answer = self->make_promise<grant_ptr>();
        self->state.prepare(pod, 0, [=](const std::string& why) mutable {
          auto given = why.empty() ? self->state.grant(*pod, container) : grant_ptr{};
          if (given)
            answer.deliver(given);
          else
            answer.deliver(make_error(errc::runtime_failed, why.empty() ? "the pod has terminated" : why));
        });
        return answer;
      },
      [self](remove_atom, const std::string& pod) -> caf::result<void> {
        auto answer = self->make_promise<void>();
        self->state.release(pod, [answer](const std::string& why) mutable {
          if (why.empty())
            answer.deliver();
          else
            answer.deliver(make_error(errc::runtime_failed, why));
        });
        return answer;
      },
      [self](list_atom, const std::vector<std::string>& living) {
        for (auto& [uid, claim] : self->state.held)
          for (auto& pod : claim.pods)
            if (std::ranges::find(living, pod) == living.end()) self->state.orphans.insert(pod);
        self->state.arm();
      },
      [self](read_atom) { return share(held_claims(self->state.held)); },
      [self](offer_atom, const std::string& socket, bool there) { self->state.offered(socket, there); },
      [self](tick_atom) { self->state.look(); },
      [self](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.pool->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::devices
