#include "actors/kubelet/kubelet.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/node/loaded_keys.hpp"
#include "actors/kubelet/periodic_call.hpp"
#include "policies/kubelet/pod/resize.hpp"
#include <caf/send.hpp>

namespace troupe::actors::kubelet {

namespace node_rules = policies::node;

namespace {

meter_config meter_config_of(const kubelet_config& c) {
  return {.node = c.facts.name,
          .milli_cpu = c.facts.milli_cpu,
          .memory_bytes = c.facts.memory_bytes,
          .runtime = c.runtime,
          .machine = c.machine,
          .disk = c.disk,
          .interval = c.stats_interval};
}

} // namespace

kubelet_state::kubelet_state(self_pointer self)
    : context_(self, [this] { on_retry_timer(); }),
      node_(context_, [this] { statics_.sync_all(); }, [this] { pods_.on_node_changed(); }) {}

kubelet_state::~kubelet_state() {
  pods_.stop_actors();
  // A timer of a request may keep the memory of a pod, and so the handle, long after the end of the pod.
  if (!context_.ctx) return;
  caf::anon_send_exit(context_.ctx->puller, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(context_.ctx->meter, caf::exit_reason::user_shutdown);
}

void kubelet_state::start(directory::directory_actor dir, node_context_ptr ctx) {
  context_.ctx = std::move(ctx);
  context_.host_directory = std::move(dir);
  auto* const self = context_.self;
  const auto& config = context_.config();
  self->set_down_handler([this](caf::down_msg& down) {
    if (const auto uid = pods_.on_actor_down(down); !uid.empty()) statics_.on_pod_ended(uid);
  });
  for (const auto& problem : config.host_problems) context_.problems.raise(problem);
  fitness_subscription_ = context_.ctx->env->fitness()->subscribe(self->core().subscriber());
  node_.on_fitness_changed();
  const dependencies needs(self, context_.host_directory);
  needs.bind(roles::api_server, context_.api_server, [this] {
    node_.sync_status(); // The cluster may have been restored from a backup that lacks the Node.
    start_task(node_.register_node());
  });
  needs.watch(roles::loaded_keys, [this](const caf::actor& loaded) {
    if (!loaded) return;
    for (const auto& each : pods_.all()) pods_.notify_pod(each.first, renew_tokens_atom::value);
  });
  volume_agents_.recover();
  reconciler_.follow_checkpoints();
  needs.follow("pods", config.facts.name);
  needs.follow("nodes", config.facts.name);
  // Subscribe first: what happens while the inventory travels is heard twice rather than not at all.
  self->send(config.runtime.pods, watch_atom::value, self->core().subscriber());
  if (config.devices) self->send(config.devices, watch_atom::value, self->core().subscriber());
  if (config.manifests) self->send(config.manifests, watch_atom::value, self->core().subscriber());
  const auto repeat = [&](const char* label, caf::timespan interval, std::function<void()> callback) {
    const auto first = std::chrono::duration_cast<caf::timespan>(interval * config.first_interval_share);
    periodic_call{self->core(), label, interval, std::move(callback)}.start_after(first);
  };
  repeat("sync_node_status", config.status_interval, [this] { on_status_timer(); });
  repeat("renew_lease", config.lease_interval, [this] { start_task(node_.renew_lease()); });
}

void kubelet_state::on_runtime_event(const shared<runtime::container_event>& event) {
  using kind = runtime::container_event::kind;
  if (event->what == kind::started) logs_.add(event->status);
  if (event->what == kind::exited || event->what == kind::removed) logs_.remove(event->status.id);
  const auto& labels = event->status.config.labels;
  if (const auto uid = labels.find("io.kubernetes.pod.uid"); uid != labels.end())
    pods_.notify_pod(uid->second, event_atom::value, event);
}

void kubelet_state::on_status_timer() {
  node_.sync_status();
  statics_.sync_all();
  start_task(reconciler_.remove_orphan_files());
}

void kubelet_state::on_retry_timer() {
  start_task(reconciler_.take_inventory());
  start_task(node_.register_node());
  pods_.admit_pods();
  if (node_.host().disk_hung || node_.host().disk_full) node_.sync_status();
}

caf::result<shared<apiserver::reply>> kubelet_state::call_api(const apiserver::call_ptr& call) {
  if (auto own = statics_.handle_call(*call)) return share(std::move(*own));
  if (!context_.api_server) return make_error(errc::unavailable, "the API server is not available");
  return context_.self->delegate(context_.api_server, call_atom::value, call);
}

api::json::object kubelet_state::describe() const {
  return {{"node", context_.config().facts.name},
          {"apiServer", bool(context_.api_server)},
          {"registered", bool(node_.object())},
          {"adopted", context_.adopted},
          {"usesSavedPods", context_.is_offline()},
          {"runningContainers", logs_.containers()},
          {"podRestarts", pods_.restarts()},
          {"leaseWritten", node_.has_lease()},
          {"pods", listed(pods_.all(), [](auto& each) {
             auto& [uid, e] = each;
             return api::json::object{{"uid", uid},
                                      {"pod", e.pod ? e.pod->key().text() : std::string()},
                                      {"actor", e.actor ? e.actor.id() : 0},
                                      {"gone", e.gone}};
           })}};
}

kubelet_inside::behavior_type kubelet_state::handlers() {
  return {
      [this](open_atom, const shared<streams::request>& r, const caf::actor& client) { return open(r, client); },
      [this](call_atom, const apiserver::call_ptr& call) { return call_api(call); },
      [this](changed_atom, const shared<informer::update>& update) {
        update->type.resource == "nodes" ? node_.on_update(*update) : reconciler_.pods_changed(*update);
      },
      [this](write_atom, const object_handle& checkpoint) { reconciler_.save_checkpoint(checkpoint); },
      [this](event_atom, const shared<runtime::container_event>& event) { on_runtime_event(event); },
      [this](status_atom, const std::string& reason, const std::string& message) {
        node_.change_host([&](host_status& host) {
          host.network_reason = reason;
          host.network_message = message;
        });
      },
      [this](pressure_atom, const node_rules::node_pressure& pressure) { node_.set_pressure(pressure); },
      [this](fitness_changed_atom) { node_.on_fitness_changed(); },
      [this](host_shutdown_atom, bool down) {
        node_.change_host([&](host_status& host) { host.shutting_down = down; });
      },
      [this](device_capacity_atom, const node_rules::device_amounts& amounts) {
        node_.change_host([&](host_status& host) { host.devices = amounts; });
      },
      [this](shutdown_atom verb, const std::string& uid, std::int64_t grace) { pods_.notify_pod(uid, verb, grace); },
      [this](evict_atom verb, const std::string& uid, const std::string& cause) { pods_.notify_pod(uid, verb, cause); },
      [this](list_atom) { return share(pods_.active()); },
      [this](synced_pods_atom) -> caf::result<shared<pod_list>> {
        if (!context_.adopted) return make_error(errc::unavailable, "the kubelet has not loaded its pods yet");
        return share(pods_.active());
      },
      // A simulated node stores no data, so every volume operation succeeds.
      [this](make_atom, const std::string& volume, std::int64_t bytes) -> caf::result<void> {
        if (!context_.config().directories) return caf::unit;
        return context_.self->delegate(context_.config().directories, make_atom::value, volume, bytes);
      },
      [this](remove_atom, const std::string& volume) -> caf::result<void> {
        if (!context_.config().directories) return caf::unit;
        return context_.self->delegate(context_.config().directories, remove_atom::value, volume);
      },
      [this](call_atom, const std::string& operation, const std::string& arguments, const std::string& data) {
        return volume_agents_.call(operation, arguments, data);
      },
      [this](read_atom, const std::string& target) { return page(target); },
      [this](stats_atom) { return context_.self->delegate(context_.ctx->meter, stats_atom::value); },
      [this](load_atom, const shared<pod_list>& all, bool complete) { reconciler_.manifests_changed(*all, complete); },
      [this](allocate_atom, const object_handle& pod) { return pods_.request_devices(pod, statics_.unmatched()); },
      [this](runtime::resize_atom, const object_handle& pod) -> caf::result<std::string, std::string> {
        node_rules::refusal obstacle;
        if (node_.object())
          obstacle = node_rules::no_room_to_grow(pod, node_.object(), pods_.active(pod->uid())).value_or(obstacle);
        return {std::move(obstacle.reason), std::move(obstacle.message)};
      },
  };
}

kubelet_inside::behavior_type kubelet(kubelet_state::self_pointer self, environment_ptr env,
                                      directory::directory_actor dir, kubelet_config config) {
  node_context context{.env = env, .config = std::move(config), .puller = {}, .meter = {}, .allocatable = {}};
  context.puller = self->spawn(puller, env, context.config.runtime.images, context.config.pulls);
  context.meter = self->spawn(meter, env, meter_config_of(context.config));
  if (auto& c = context.config; c.eviction.machine) {
    c.eviction.runtime = c.runtime;
    c.eviction.disk = c.disk;
    c.eviction.pods_dir = c.pods_dir;
    self->spawn<caf::linked>(eviction_manager, env, pod_control_actor(self), c.eviction);
  }
  if (auto& c = context.config; !c.shutdown.graces.empty()) {
    c.shutdown.runtime = c.runtime;
    self->spawn<caf::linked>(shutdown_manager, env, pod_control_actor(self), c.shutdown);
  }
  if (!context.config.pods_api_dir.empty()) {
    context.pods_api = spawn_pods_api(self->system(), context.config.pods_api_dir);
    self->link_to(context.pods_api);
  }
  auto status = node_rules::node_status(context.config.facts, {}, {}, {}, env->now());
  context.allocatable = status.at("allocatable").as_object();
  self->state.start(std::move(dir), std::make_shared<const node_context>(std::move(context)));
  tell_state(self, [self] { return self->state.describe(); });
  return self->state.handlers();
}

} // namespace troupe::actors::kubelet
