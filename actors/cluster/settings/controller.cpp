#include "actors/cluster/settings/controller.hpp"
#include "actors/cluster/join/context.hpp"
#include "actors/cluster/settings/catalog.hpp"
#include "actors/cluster/settings/records.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/cluster/settings/rollout.hpp"
#include "policies/framework/health/problems/settings_invalid.hpp"
#include "policies/framework/health/problems/settings_not_reconciled.hpp"
#include "policies/framework/health/problems/settings_pending.hpp"
#include "policies/framework/health/problems/settings_reverted.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// Seeds, the last working version and the hosts' reports are store keys outside the API, encrypted like Secrets. An
// upgrade therefore never exposes a host's credential files to API clients, and a revert never conflicts with a GitOps
// controller.
//
// A host pulls its values and requests a turn before it restarts. The turn is a field that changes by compare-and-swap,
// so the rollout needs no leader, and an offline host cannot hold it up. A stamp in the node records announces changes.
// A host keeps its previous values until it has passed its trial, so it can revert without the cluster.

namespace troupe::actors::cluster {

// Reads and writes the API objects of the settings. Failures throw `join::rejection` or `request_error`.

/// The ConfigMap and the Secret.
struct settings_objects {
  object_handle config_map{}, secret{}; ///< Null if the object does not exist

  /// Returns the data of both. A deleted object keeps its part of the `previous` data.
  [[nodiscard]] stored_settings::value_map data(const stored_settings::value_map& previous) const;
};

namespace {

stored_settings::value_map settings_part(stored_settings::value_map values, bool is_secret) {
  std::erase_if(values, [&](const auto& each) { return settings_catalog().of(each.first).is_credential != is_secret; });
  return values;
}

apiserver::resource_client settings_resource(const join::registrar_context& context, bool is_secret) {
  if (!context.api_server) join::reject(api::service_unavailable("the API server is not ready"));
  return context.api_client().resource({"", "v1", is_secret ? "secrets" : "configmaps"});
}

api::json::object settings_object_with(const object_handle& seen, bool is_secret, std::string_view name,
                                       stored_settings::value_map data) {
  api::json::object out{{"apiVersion", "v1"}, {"kind", is_secret ? "Secret" : "ConfigMap"}};
  out["metadata"] = api::json::object{{"namespace", stored_settings::object_namespace}, {"name", name}};
  if (seen) out = seen->body();
  if (is_secret)
    for (auto& each : data)
      each.second = text::encode_base64(each.second);
  out.erase("binaryData");
  out["data"] = stored_settings::to_json(data);
  return out;
}

[[noreturn]] void reject_settings_reply(const apiserver::reply& reply) {
  std::string message(reply.message());
  join::reject(reply.code >= 429 ? api::service_unavailable(std::move(message)) : api::bad_request(std::move(message)));
}

} // namespace

stored_settings::value_map settings_objects::data(const stored_settings::value_map& previous) const {
  auto out = secret ? stored_settings::data_of(secret->body(), true) : settings_part(previous, true);
  out.merge(config_map ? stored_settings::data_of(config_map->body(), false) : settings_part(previous, false));
  return out;
}

task<object_handle> get_settings_object(const join::registrar_context& context, bool is_secret, std::string_view name) {
  const auto resource = settings_resource(context, is_secret);
  const auto reply = co_await resource.get(stored_settings::object_namespace, name);
  if (reply->code == 404) co_return object_handle();
  if (!reply->ok()) reject_settings_reply(*reply);
  co_return reply->object;
}

/// Creates or updates an object unless it has this data. Returns false if it has changed since it was read as `seen`.
task<bool> put_settings_object(const join::registrar_context& context, bool is_secret, std::string_view name,
                               object_handle seen, stored_settings::value_map data) {
  if (seen ? stored_settings::data_of(seen->body(), is_secret) == data : data.empty()) co_return true;
  const auto resource = settings_resource(context, is_secret);
  auto object = settings_object_with(seen, is_secret, name, std::move(data));
  shared<apiserver::reply> reply;
  if (seen)
    reply = co_await resource.update(std::move(object));
  else
    reply = co_await resource.create(std::move(object));
  if (!reply->ok() && reply->code != 409) reject_settings_reply(*reply);
  co_return reply->ok();
}

task<settings_objects> read_settings_objects(const join::registrar_context& context) {
  settings_objects out;
  out.config_map = co_await get_settings_object(context, false, stored_settings::object_name);
  out.secret = co_await get_settings_object(context, true, stored_settings::object_name);
  co_return out;
}

task<bool> write_settings_objects(const join::registrar_context& context, const settings_objects& seen,
                                  const stored_settings::value_map& data) {
  const auto name = stored_settings::object_name;
  const bool written = co_await put_settings_object(context, true, name, seen.secret, settings_part(data, true));
  if (!written) co_return false;
  co_return co_await put_settings_object(context, false, name, seen.config_map, settings_part(data, false));
}

namespace {

constexpr int settings_attempts_max = 8;
constexpr std::size_t settings_report_bytes_max = std::size_t{16} << 10;
/// The delay combines a change of both objects into one rollout.
constexpr caf::timespan settings_batch_delay = std::chrono::milliseconds(200);
constexpr caf::timespan settings_poll_interval = std::chrono::seconds(1);

class settings_client : public basic_client<settings_actor> {
public:
  using basic_client::basic_client;
  auto call(shared<join::question> query) const { return request(call_atom::value, std::move(query)); }
};

struct settings_controller_state {
  static inline const char* name = "settings_controller";
  using self_pointer = stateful<settings_controller_state, settings_actor::base>*;
  explicit settings_controller_state(self_pointer s) : self(s), context(s->core()) {}

  task<shared<join::answer>> serve(shared<join::question> request);
  task<join::answer> show() const;
  task<join::answer> change(const join::question& request);
  task<join::answer> discard();
  task<join::answer> sync(const join::question& request);
  task<settings_records> read(int attempt) const;
  void require_own_report(const stored_settings::rollout& current) const;

  void wake();
  task<> run();
  task<> reconcile();
  task<> publish(const stored_settings::rollout& current);
  void report(const stored_settings::rollout& current);

  self_pointer self;
  join::registrar_context context;
  bool is_running = false, is_due = false;
  bool is_unsettled = false; ///< A timeout can expire, or another host can solve a reported problem.
  std::uint64_t object_changes = 0, imported_changes = 0;
  std::int64_t imported_revision = 0;
  stored_settings::value_map published;
  store::mvcc::revision observed = 0; ///< Of the rollout record
  caf::actor_clock::time_point observed_at, reconciled_at;
};

task<settings_records> settings_controller_state::read(int attempt) const {
  if (attempt >= settings_attempts_max)
    join::reject(api::service_unavailable("too many concurrent changes to the settings; try again"));
  auto records = co_await read_settings_records(context);
  if (!records.unreadable.empty())
    join::reject(api::internal_error(records.unreadable + "; to rebuild it from the API objects and the hosts' flags, "
                                                          "run 'kubectl delete --raw /troupe/v1/settings'"));
  co_return records;
}

/// Until its first report, this host looks like an older release, which a rollout does not wait for. Clients retry.
void settings_controller_state::require_own_report(const stored_settings::rollout& current) const {
  if (const auto* own = current.find(context.config.node_id); own && !own->report)
    join::reject(api::service_unavailable("this API server has not stored its flags yet"));
}

task<join::answer> settings_controller_state::show() const {
  const auto records = co_await read(0);
  co_return join::json_response(stored_settings::describe(records.current));
}

task<join::answer> settings_controller_state::sync(const join::question& request) {
  if (!request.node) join::reject(api::unauthorized("only a node of this cluster can request its settings"));
  const auto node = request.node.value();
  const auto wanted = stored_settings::read_sync_request(join::posted_object(request));
  if (api::json::serialize(to_json(wanted.report)).size() > settings_report_bytes_max)
    join::reject(api::request_entity_too_large("the report is larger than 16 KiB"));
  for (int attempt = 0;; ++attempt) {
    const auto records = co_await read(attempt);
    auto next = records.current;
    const auto* host = next.find(node.id);
    if (!host || host->name != node.name) join::reject(api::unauthorized("this node is not a member of the cluster"));
    if (wanted.is_starting) require_own_report(next);
    const auto response = next.sync(node.id, wanted);
    const bool saved = co_await save_settings_records(context, records, next);
    if (!saved) continue;
    if (next.state.revision > 0 || next.state.holder != 0) wake();
    co_return join::json_response(to_json(response));
  }
}

task<join::answer> settings_controller_state::change(const join::question& request) {
  const auto body = join::posted_object(request);
  const auto set = stored_settings::values_at(body, "set"), unset = stored_settings::values_at(body, "unset");
  const bool is_dry_run = api::bool_at(body, {"dryRun"}), is_undo = body.contains("undo");
  for (int attempt = 0;; ++attempt) {
    const auto records = co_await read(attempt);
    const auto objects = co_await read_settings_objects(context);
    auto next = records.current;
    require_own_report(next);
    // An undo must not discard a later change.
    if (is_undo && (next.state.failure.empty() || api::int_at(body, {"undo"}) != next.state.revision))
      co_return join::json_response(stored_settings::describe(next));
    auto version = next.state.stable;
    if (!is_undo) version = join::or_bad_request(next.edited(objects.data(next.state.desired.requested), set, unset));
    if (const auto accepted = next.propose(version); !accepted)
      join::reject(api::bad_request(accepted.error().message()));
    next.state.invalid.clear();
    next.retry();
    next.advance(caf::timespan::zero());
    if (!is_dry_run) {
      bool saved = co_await write_settings_objects(context, objects, version.requested);
      if (saved) saved = co_await save_settings_records(context, records, next);
      if (!saved) continue;
      wake();
    }
    auto response = stored_settings::describe(next);
    response["changes"] = stored_settings::describe_changes(records.current, next);
    co_return join::json_response(response);
  }
}

task<join::answer> settings_controller_state::discard() {
  const auto records = co_await read_settings_records(context);
  if (records.unreadable.empty())
    join::reject(api::bad_request("the stored settings are intact; to remove a value, use 'troupe config unset'"));
  const auto objects = co_await read_settings_objects(context);
  auto next = records.current;
  next.state.revision = 1;
  next.import_objects(objects.data(next.state.desired.requested));
  next.state.stable = next.state.desired;
  const bool saved = co_await save_settings_records(context, records, next);
  if (!saved) join::reject(api::service_unavailable("the settings have changed; try again"));
  co_return join::json_response(stored_settings::describe(next));
}

task<shared<join::answer>> settings_controller_state::serve(shared<join::question> request) {
  join::answer response;
  try {
    if (request->path == "settings/sync")
      response = co_await sync(*request);
    else if (request->method == "GET")
      response = co_await show();
    else if (request->method == "DELETE")
      response = co_await discard();
    else
      response = co_await change(*request);
  } catch (const join::rejection& error) {
    response = join::error_response(error.status);
  } catch (const request_error& error) {
    response = join::error_response(join::store_failure(error.cause()));
  }
  co_return share(std::move(response));
}

void settings_controller_state::wake() {
  is_due = true;
  if (!std::exchange(is_running, true)) start_task(run());
}

task<> settings_controller_state::run() {
  while (is_due || is_unsettled) {
    const auto delay = is_due ? settings_batch_delay : settings_poll_interval;
    co_await wait_for(context.core, delay);
    is_due = false;
    std::string error;
    try {
      co_await reconcile();
    } catch (const join::rejection& failure) {
      error = failure.status.message;
    } catch (const request_error& failure) {
      error = failure.what();
    }
    health::reporter(*self).set(health::settings_not_reconciled, "", error);
    if (error.empty()) continue;
    is_unsettled = true;
    observed = 0; // Hosts could not report either, so this time does not count against them.
  }
  is_running = false;
}

task<> settings_controller_state::reconcile() {
  const auto changes = object_changes;
  const auto records = co_await read(0);
  auto next = records.current;
  bool saved = true;
  if (changes != imported_changes || next.state.revision != imported_revision) {
    const auto objects = co_await read_settings_objects(context);
    const auto data = objects.data(next.state.desired.requested);
    next.import_objects(data);
    // This recreates a deleted object.
    if (next.state.invalid.empty()) saved = co_await write_settings_objects(context, objects, data);
  }
  const auto revision = records.revision_of(stored_settings::rollout_key);
  // Time in which this process was stalled does not count against other hosts.
  if (context.steady_now() - reconciled_at > 5 * settings_poll_interval) observed = 0;
  reconciled_at = context.steady_now();
  if (std::exchange(observed, revision) != revision || next.state != records.current.state)
    observed_at = context.steady_now();
  next.advance(context.steady_now() - observed_at);
  if (saved) saved = co_await save_settings_records(context, records, next);
  if (!saved) co_return wake();
  imported_changes = changes;
  if (std::exchange(imported_revision, next.state.revision) != next.state.revision)
    spdlog::info("settings: changed revision={}", next.state.revision);
  report(next);
  co_await publish(next);
}

void settings_controller_state::report(const stored_settings::rollout& current) {
  const auto& state = current.state;
  const auto stalled = stored_settings::stalled_hosts(current);
  health::reporter(*self).set(health::settings_reverted, "",
                              state.failure.empty() ? "" : "a change of settings was reverted: " + state.failure);
  health::reporter(*self).set(health::settings_invalid, "", state.invalid);
  health::reporter(*self).set(health::settings_pending, "", stalled);
  is_unsettled = state.active || state.holder != 0 || !stalled.empty() || !state.invalid.empty();
}

task<> settings_controller_state::publish(const stored_settings::rollout& current) {
  const auto data = stored_settings::status_data(current);
  if (data == published || current.state == stored_settings::rollout_state()) co_return;
  const auto seen = co_await get_settings_object(context, false, stored_settings::status_object_name);
  const bool written = co_await put_settings_object(context, false, stored_settings::status_object_name, seen, data);
  if (written) published = data;
  // The state may have changed meanwhile, and this write may have replaced a newer status.
  is_unsettled = true;
}

bool changes_settings_object(const informer::update& update, std::string_view name) {
  return std::ranges::any_of(update.changes, [name](const informer::change& each) {
    const auto& object = each.after ? each.after : each.before;
    return object->name() == name && object->ns() == stored_settings::object_namespace;
  });
}

settings_actor::behavior_type settings_controller(settings_controller_state::self_pointer self,
                                                  const environment_ptr& env,
                                                  const directory::directory_actor& directory, std::uint64_t node_id,
                                                  const shards::cipher_ptr& cipher) {
  auto& s = self->state;
  s.context.env = env;
  s.context.directory = directory;
  s.context.config.node_id = node_id;
  s.context.config.cipher = cipher;
  const dependencies needs(self, directory);
  needs.bind(roles::store_shard(0), s.context.main_shard);
  needs.bind(roles::api_server, s.context.api_server);
  needs.subscribe(roles::membership);
  needs.follow("configmaps");
  needs.follow("secrets");
  directory::offer(directory, roles::settings_controller, self);
  tell_state(self, [&s] { return api::json::object{{"revision", s.imported_revision}, {"settled", !s.is_running}}; });
  return {
      [self, &s](call_atom, const shared<join::question>& request) { return self->respond_with(s.serve(request)); },
      [&s, needs](nodes_atom, const shared<node_list>& records) {
        s.context.reachability.update(records, s.context.config.node_id, needs, s.context.env);
        s.wake();
      },
      [&s](changed_atom, const shared<informer::update>& update) {
        const bool has_changed = changes_settings_object(*update, stored_settings::object_name);
        if (has_changed || (update->replace && s.imported_revision > 0)) ++s.object_changes;
        for (const auto& each : update->changes)
          if (!each.after && each.before->name() == stored_settings::status_object_name) s.published.clear();
        // Another controller may have granted a turn, whose timeout must expire even if that controller fails.
        if (s.object_changes != s.imported_changes ||
            changes_settings_object(*update, stored_settings::status_object_name))
          s.wake();
      },
  };
}

} // namespace

settings_actor spawn_settings_controller(caf::local_actor& parent, const environment_ptr& env,
                                         const directory::directory_actor& directory, std::uint64_t node_id,
                                         const shards::cipher_ptr& cipher) {
  return parent.spawn(settings_controller, env, directory, node_id, cipher);
}

task<join::answer> call_settings_controller(const join::registrar_context& context, const join::question& request) {
  const auto found = co_await context.directory_client().find(roles::settings_controller);
  if (!found) join::reject(api::service_unavailable("the settings controller is not ready"));
  const settings_client client(context.core, found, 4 * context.config.timeout);
  auto copy = request;
  const auto response = co_await client.call(share(std::move(copy)));
  co_return *response;
}

} // namespace troupe::actors::cluster
