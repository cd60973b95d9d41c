#include "actors/kubelet/kubelet.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/kubelet/pod/pod.hpp"
#include "policies/api/pod.hpp"
#include "policies/kubelet/pod/resize_room.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <set>
#include <spdlog/spdlog.h>
#include <utility>

namespace troupe::actors::kubelet {

namespace node_rules = policies::node;

namespace {
constexpr health::problem_kind containers_not_listed{
    "ContainersNotListed", "Check the container runtime and the log of the node.", std::chrono::seconds(30)};
constexpr auto revive_pause = std::chrono::seconds(1);
}

kubelet_state::~kubelet_state() {
  for (auto& [uid, e] : pods)
    if (e.actor) caf::anon_send_exit(e.actor, caf::exit_reason::user_shutdown);
  // A timer of a request may keep the memory of a pod, and so the handle, long after the end of the pod.
  if (!ctx) return;
  caf::anon_send_exit(ctx->puller, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(ctx->meter, caf::exit_reason::user_shutdown);
}

void kubelet_state::begin(directory::directory_actor dir, node_context_ptr context) {
  ctx = std::move(context);
  host_directory = dir;
  for (const auto& problem : ctx->config.host_problems) problems.raise(problem);
  auto me = caf::actor_cast<caf::actor>(self);
  const dependencies needs(self, dir);
  needs.bind("apiserver", api, [this] {
    if (api && !node) start_task(register_node());
  });
  follow_checkpoints(dir);
  needs.follow("pods", ctx->config.facts.name);
  needs.follow("nodes", ctx->config.facts.name);
  // Subscribe first: what happens while the inventory travels is heard twice rather than not at all.
  self->send(ctx->config.runtime.pods, watch_atom::value, me);
  if (ctx->config.devices) self->send(ctx->config.devices, watch_atom::value, me);
  manifests_read = !ctx->config.manifests;
  if (ctx->config.manifests) self->send(ctx->config.manifests, watch_atom::value, me);
  const auto first = [this](caf::timespan interval) {
    return std::chrono::duration_cast<caf::timespan>(interval * ctx->config.first_interval_share);
  };
  self->delayed_send(self, first(ctx->config.status_interval), status_atom::value);
  self->delayed_send(self, first(ctx->config.lease_interval), tick_atom::value);
}

/// Asked for when the pods are known, and matched with them as soon as it is here: an end that was told in between
/// would reach no pod.
void kubelet_state::take_inventory() {
  if (counting) return;
  counting = true;
  self->request(ctx->config.runtime.pods, ctx->config.runtime_timeout, list_atom::value)
    .then(
      [this](const shared<runtime::inventory>& all) {
        inventory = all;
        containers_not_listed.set(problems, node_subject(), "");
        settle();
      },
      [this](caf::error& e) {
        counting = false;
        containers_not_listed.set(problems, node_subject(), text_of(e));
        retry_later();
      });
}

void kubelet_state::entry::mark_gone() {
  if (!std::exchange(gone, true)) actors::notify(actor, changed_atom::value, object_handle{});
}

void kubelet_state::pods_changed(const informer::update& all) {
  if (all.type == policies::offline::checkpoints_type) return checkpoints_loaded(all);
  if (all.restored() && listed) return;
  // The live list is matched with a new inventory, to start the pods that have waited and to find orphans.
  if (ctx->offline->uses_saved_pods.exchange(all.restored()) && adopted) adopted = counting = false;
  auto rest = take_mirrors(all);
  auto& u = rest ? *rest : all;
  if (finished.forget_changed(u) && ctx->config.disk) has_orphan_files = true;
  const auto fresh = forward_changes(u);
  if (!adopted) {
    informer::apply(desired, u);
    listed = true;
    return take_inventory();
  }
  for (auto& pod : fresh) spawn_pod(pod, inventory);
  admit_pods();
}

std::vector<object_handle> kubelet_state::forward_changes(const informer::update& u) {
  std::set<std::string, std::less<>> present;
  std::vector<object_handle> fresh; // What made room for them may stand behind them.
  auto forget = [&](std::string_view uid) { std::erase_if(fresh, [&](auto& pod) { return pod->uid() == uid; }); };
  for (auto& c : u.changes) {
    auto& now_there = c.after;
    auto& object = now_there ? now_there : c.before;
    if (!object) continue;
    std::string uid(object->uid());
    if (now_there) present.insert(uid);
    // A pod of the same name with another uid takes the place of one that was deleted.
    if (c.before && now_there && c.before->uid() != now_there->uid()) {
      forget(c.before->uid());
      if (auto old = pods.find(std::string(c.before->uid())); old != pods.end()) old->second.mark_gone();
    }
    auto found = pods.find(uid);
    if (found == pods.end()) {
      forget(uid); // One update may tell several changes of a pod.
      if (now_there) fresh.push_back(now_there);
    } else if (now_there) {
      if (found->second.actor && now_there->revision() < found->second.pod->revision()) {
        // A backup was restored. The actor accepts only newer versions, so a new one must adopt the containers.
        found->second.pod = now_there;
        found->second.gone = false;
        self->send_exit(found->second.actor, make_error(errc::unavailable, "the pod was reverted to an older version"));
      }
      if (now_there->revision() == found->second.pod->revision()) continue;
      found->second.pod = now_there;
      actors::notify(found->second.actor, changed_atom::value, now_there);
    } else {
      found->second.mark_gone();
    }
  }
  if (u.replace)
    for (auto& [uid, e] : pods)
      if (!present.contains(uid) && !is_own(uid)) e.mark_gone();
  return fresh;
}

pod_list kubelet_state::active(std::string_view except_uid) const {
  pod_list out;
  for (auto& [uid, e] : pods)
    if (uid != except_uid && e.actor && !e.gone && !api::is_terminal(*e.pod)) out.push_back(e.pod);
  return out;
}

void kubelet_state::settle() {
  if (adopted || !listed || !inventory || !manifests_read || awaits_checkpoints) return;
  adopted = true;
  for (auto& c : inventory->containers)
    if (c.state == runtime::container_state::running) logs.emplace(c.id, c.config.log_path);
  arm_rotation();
  if (ctx->offline->uses_saved_pods) {
    adopt_saved_pods();
  } else {
    for (auto& pod : desired)
      if (!pods.contains(std::string(pod->uid()))) spawn_pod(pod, inventory);
    remove_orphans();
    tell_pods_of_node(ctx->config.resource_claims, desired);
  }
  desired.clear();
  inventory = {};
  admit_pods();
}

void kubelet_state::spawn_pod(const object_handle& object, const shared<runtime::inventory>& existing) {
  const std::string uid(object->uid());
  std::vector<runtime::sandbox_status> sandboxes;
  std::vector<runtime::container_status> runs;
  if (existing) {
    for (auto& s : existing->sandboxes) ctx->users->keep(s.config.uid, s.config.first_user); // before others take them
    for (auto& s : existing->sandboxes)
      if (s.ready && (!adopted || s.config.uid == uid)) found_running.insert(s.config.uid);
    for (auto& s : existing->sandboxes)
      if (s.config.uid == uid) sandboxes.push_back(s);
    for (auto& c : existing->containers)
      if (std::any_of(sandboxes.begin(), sandboxes.end(), [&](auto& s) { return s.id == c.sandbox; }))
        runs.push_back(c);
  }
  if (api::is_terminal(*object) && sandboxes.empty() && !object->deleting()) return finished.add(object);
  auto& added = pods[uid] = {{}, object};
  if (!sandboxes.empty()) start_pod_actor(added, {}, {std::move(sandboxes), std::move(runs)});
}

void kubelet_state::start_pod_actor(entry& target, const std::optional<node_rules::refusal>& rejection,
                                    runtime::inventory existing) {
  target.stage = rejection ? admission_stage::rejected : admission_stage::admitted;
  target.actor = self->spawn<caf::monitored>(pod, ctx, caf::actor_cast<caf::actor>(self), target.pod,
                                             std::move(existing.sandboxes), std::move(existing.containers), rejection,
                                             checkpoints);
  subscribe_to_trust_bundles(target);
}

void kubelet_state::happened(const shared<runtime::container_event>& event) {
  using kind = runtime::container_event::kind;
  if (event->what == kind::started) logs.emplace(event->status.id, event->status.config.log_path), arm_rotation();
  if (event->what == kind::exited || event->what == kind::removed) logs.erase(event->status.id);
  auto& labels = event->status.config.labels;
  auto uid = labels.find("io.kubernetes.pod.uid");
  if (uid == labels.end()) return;
  auto found = pods.find(uid->second);
  if (found != pods.end()) actors::notify(found->second.actor, event_atom::value, event);
}

void kubelet_state::pod_down(const caf::down_msg& down) {
  auto found = std::find_if(pods.begin(), pods.end(), [&](auto& p) { return p.second.actor.address() == down.source; });
  if (found == pods.end()) return;
  if (!down.reason) {
    auto uid = found->first;
    ctx->probes->forget(uid);
    ctx->users->give_back(uid);
    found_running.erase(uid);
    checkpoints.erase({"", uid});
    pods.erase(found);
    admit_pods();
    return static_ended(uid);
  }
  // It failed: a new one rebuilds its state from the API and the runtime.
  ++restarts;
  spdlog::error("kubelet: pod_failed node={} uid={} why=\"{}\"", ctx->config.facts.name, found->first,
                text_of(down.reason));
  self->delayed_send(self, revive_pause, restart_atom::value, found->first);
}

void kubelet_state::revive(const std::string& uid) {
  self->request(ctx->config.runtime.pods, ctx->config.runtime_timeout, list_atom::value)
      .then(
          [this, uid](const shared<runtime::inventory>& all) {
            containers_not_listed.set(problems, node_subject(), "");
            auto found = pods.find(uid);
            if (found == pods.end()) return;
            const bool was_gone = std::exchange(found->second.gone, false);
            spawn_pod(found->second.pod, all);
            if (was_gone && !found->second.actor) start_pod_actor(found->second, {}); // It removes the pod's files.
            if (was_gone) found->second.mark_gone();
            admit_pods();
          },
          [this, uid](caf::error& e) {
            containers_not_listed.set(problems, node_subject(), text_of(e));
            self->delayed_send(self, revive_pause, restart_atom::value, uid);
          });
}

namespace {

/// Registration sets the Node, and a status update notices its deletion.
void own_node_changed(kubelet_state& s, const informer::update& u) {
  if (!s.node || u.restored()) return;
  for (const auto& c : u.changes)
    if (c.after && c.after->uid() == s.node->uid() && c.after->revision() >= s.node->revision()) s.node = c.after;
  s.admit_pods();
}

meter_config meter_config_of(const kubelet_config& c, const std::shared_ptr<claim_places>& claims) {
  return {.node = c.facts.name,
          .milli_cpu = c.facts.milli_cpu,
          .memory_bytes = c.facts.memory_bytes,
          .runtime = c.runtime,
          .machine = c.machine,
          .disk = c.disk,
          .claims = claims,
          .interval = c.stats_interval};
}

api::json::object describe(const kubelet_state& s) {
  return {{"node", s.ctx ? s.ctx->config.facts.name : std::string()},
          {"apiServer", bool(s.api)},
          {"registered", bool(s.node)},
          {"adopted", s.adopted},
          {"usesSavedPods", s.ctx && s.ctx->offline->uses_saved_pods},
          {"runningContainers", s.logs.size()},
          {"podRestarts", s.restarts},
          {"leaseWritten", s.lease_made},
          {"pods", listed(s.pods, [](auto& each) {
             auto& [uid, e] = each;
             return api::json::object{{"uid", uid},
                                      {"pod", e.pod ? e.pod->key().text() : std::string()},
                                      {"actor", e.actor ? e.actor.id() : 0},
                                      {"gone", e.gone}};
           })}};
}

} // namespace

kubelet_inside::behavior_type kubelet(kubelet_state::self_pointer self, environment_ptr env,
                                      directory::directory_actor dir, kubelet_config config) {
  node_context context{.env = env, .config = std::move(config), .puller = {}, .meter = {}, .allocatable = {}};
  context.puller = self->spawn(puller, env, context.config.runtime.images, context.config.pulls);
  context.meter = self->spawn(meter, env, meter_config_of(context.config, context.claims));
  if (auto& c = context.config; c.eviction.machine) {
    c.eviction.runtime = c.runtime;
    c.eviction.disk = c.disk;
    c.eviction.pods_dir = c.pods_dir;
    self->spawn<caf::linked>(eviction_manager, env, caf::actor_cast<caf::actor>(self), c.eviction);
  }
  if (auto& c = context.config; !c.shutdown.graces.empty()) {
    c.shutdown.runtime = c.runtime;
    self->spawn<caf::linked>(shutdown_manager, env, caf::actor_cast<caf::actor>(self), c.shutdown);
  }
  auto status = node_rules::node_status(context.config.facts, {}, {}, {}, env->now());
  context.allocatable = status.at("allocatable").as_object();
  self->set_down_handler([self](caf::down_msg& down) { self->state.pod_down(down); });
  self->state.begin(std::move(dir), std::make_shared<const node_context>(std::move(context)));
  tell_state(self, [self] { return describe(self->state); });
  return {
      [self](open_atom, const shared<streams::request>& r, const caf::actor& client) {
        return self->state.open(r, client);
      },
      [self](call_atom, const shared<apiserver::call>& c) -> caf::result<shared<apiserver::reply>> {
        if (auto own = self->state.answer_static(*c)) return share(std::move(*own));
        if (!self->state.api) return make_error(errc::unavailable, "the API server is not available");
        return self->delegate(self->state.api, call_atom::value, c);
      },
      [self](changed_atom, const shared<informer::update>& u) {
        u->type.resource == "nodes" ? own_node_changed(self->state, *u) : self->state.pods_changed(*u);
      },
      [self](write_atom, const object_handle& checkpoint) { self->state.save_checkpoint(checkpoint); },
      [self](event_atom, const shared<runtime::container_event>& e) { self->state.happened(e); },
      [self](tick_atom) {
        self->delayed_send(self, self->state.ctx->config.lease_interval, tick_atom::value);
        start_task(self->state.renew_lease());
      },
      [self](status_atom) {
        self->delayed_send(self, self->state.ctx->config.status_interval, status_atom::value);
        self->state.look_at_node();
        self->state.settle_statics();
        if (self->state.has_orphan_files) start_task(self->state.remove_orphan_files());
      },
      [self](status_atom, const std::string& reason, const std::string& message) {
        self->state.network_reason = reason;
        self->state.network_message = message;
        self->state.look_at_node();
      },
      [self](status_atom, const node_rules::node_pressure& now) { self->state.pressure_changed(now); },
      [self](status_atom, bool down) {
        self->state.going_down = down;
        self->state.look_at_node();
      },
      [self](stop_atom, const std::string& uid, std::int64_t seconds) {
        auto found = self->state.pods.find(uid);
        if (found != self->state.pods.end()) actors::notify(found->second.actor, stop_atom::value, seconds);
      },
      [self](list_atom) { return share(self->state.active()); },
      [self](stop_atom, const std::string& uid, const std::string& why) {
        auto found = self->state.pods.find(uid);
        if (found != self->state.pods.end()) actors::notify(found->second.actor, stop_atom::value, why);
      },
      // A simulated node keeps no data, but has all volumes that somebody wants there.
      [self](read_atom) -> caf::result<shared<pod_list>> {
        if (!self->state.adopted) return make_error(errc::unavailable, "the kubelet has not loaded its pods yet");
        return share(self->state.active());
      },
      [self](make_atom, const std::string& volume, std::int64_t bytes) -> caf::result<void> {
        auto& directories = self->state.ctx->config.directories;
        if (!directories) return caf::unit;
        return self->delegate(directories, make_atom::value, volume, bytes);
      },
      [self](remove_atom, const std::string& volume) -> caf::result<void> {
        auto& directories = self->state.ctx->config.directories;
        if (!directories) return caf::unit;
        return self->delegate(directories, remove_atom::value, volume);
      },
      [self](read_atom, const std::string& target) { return self->state.page(target); },
      [self](stats_atom) -> caf::result<std::string> {
        return self->delegate(self->state.ctx->meter, stats_atom::value);
      },
      [self](load_atom, const shared<pod_list>& all, bool complete) { self->state.manifests_changed(*all, complete); },
      [self](make_atom, const object_handle& pod) { return self->state.request_devices(pod); },
      [self](stats_atom, const node_rules::device_amounts& now) {
        self->state.devices = now;
        self->state.look_at_node();
      },
      [self](runtime::resize_atom, const object_handle& pod) -> caf::result<std::string, std::string> {
        auto& s = self->state;
        node_rules::refusal why;
        if (s.node) why = node_rules::no_room_to_grow(pod, s.node, s.active(pod->uid())).value_or(why);
        return {std::move(why.reason), std::move(why.message)};
      },
      [self](tick_atom, const std::string& ns, const std::string& name) { self->state.mirror_rested({ns, name}); },
      [self](restart_atom, const std::string& uid) { self->state.revive(uid); },
      [self](logs_atom) { self->state.rotate_logs(); },
      [self](retry_atom) {
        auto& s = self->state;
        s.retrying = false;
        if (!s.adopted && s.listed) s.take_inventory();
        if (!s.node) start_task(s.register_node());
        s.admit_pods();
      },
  };
}

} // namespace troupe::actors::kubelet
