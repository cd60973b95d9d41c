#include "actors/manifests/applier.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/events/host_reporter.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/manifest_object_not_deleted.hpp"
#include "policies/framework/health/problems/manifests_not_applied.hpp"
#include "policies/framework/helm_types.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/manifests/manifest_objects.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/error.hpp"
#include "policies/text/json_equality.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::manifests {

namespace {

constexpr std::chrono::seconds manifest_poll_interval{2}, manifest_resync_interval{60}, apply_timeout{30};

error_or<apiserver::call_ptr> apply_call(const api::json::object& object, const policies::schema::registry& types) {
  const auto api_version = api::string_at(object, {"apiVersion"}), kind = api::string_at(object, {"kind"});
  const auto slash = api_version.find('/');
  const std::string group(slash == std::string_view::npos ? "" : api_version.substr(0, slash));
  const std::string version(api_version.substr(slash + 1));
  const auto* type = types.find(api::group_version_kind{group, version, std::string(kind)});
  if (type == nullptr)
    return failure(error_code::unsupported,
                   fmt::format("the cluster has no kind {} in {}; install its CRD", kind, api_version));
  apiserver::call call{apiserver::verb::patch, apiserver::admin(), group, version, type->resource.resource};
  const auto ns = api::string_at(object, {"metadata", "namespace"});
  if (type->namespaced) call.ns = ns.empty() ? "default" : ns;
  call.name = api::string_at(object, {"metadata", "name"});
  call.query = {{"fieldManager", "troupe-manifests"}, {"force", "true"}};
  call.content_type = "application/apply-patch+yaml";
  call.body = api::json::serialize(object);
  return share(std::move(call));
}

using manifest_waiter_actor = caf::typed_actor<
    /// From the applier: its state as JSON, after each pass.
    caf::reacts_to<status_atom, std::string>>;

struct applier_state {
  static inline const char* name = "manifest_applier";
  using self_pointer = stateful<applier_state, task_actor::base>*;
  explicit applier_state(self_pointer s) : self(s) {}

  task<> poll();
  task<error_or<>> apply(const api::json::object& object);
  void pass_ended();
  /// Lists one health problem for each object that was removed from its file but still exists.
  task<> report_removed_objects();
  /// Returns nothing if the API cannot tell at the moment.
  task<std::optional<bool>> is_left_over(const api::json::object& entry);
  /// Lists one health problem for each file that has errors.
  void report_files();
  [[nodiscard]] api::json::object describe() const {
    return {{"objects", manifests.objects.size()},
            {"skipped", listed(manifests.skipped, [](const auto& entry) { return entry.text(); })},
            {"errors", listed(errors, [](const auto& error) { return error.text(); })}};
  }

  self_pointer self;
  environment_ptr env;
  applier_config config;
  events::host_reporter reporter;
  apiserver::apiserver_actor api;
  actor_timer poll_timer{self->core(), "poll", [this] { start_task(poll()); }};
  weak_handle<manifest_waiter_actor> waiter;
  std::map<std::string, std::string> reported; ///< The errors of each subject that has a health problem
  std::optional<std::string> version;          ///< Of the files in `manifests`
  policies::manifests::manifest_set manifests;
  api::json::array inventory;
  std::set<std::string> left_over;                         ///< The subjects of the problems of `report_removed_objects`
  std::vector<policies::manifests::manifest_error> errors; ///< Of the last pass
  int failed_passes = 0;                                   ///< In a row
  caf::actor_clock::time_point due;                        ///< The next pass, if no file changes
};

task<error_or<>> applier_state::apply(const api::json::object& object) {
  const auto call = apply_call(object, *env->types());
  try {
    if (!call && api::string_at(object, {"apiVersion"}) == policies::helm::api_version) {
      // The next pass applies the object. An existing CRD may belong to another controller, so it is not changed.
      const apiserver::client server(self->core(), api, apply_timeout);
      const auto definitions = policies::helm::definitions();
      for (const auto& definition : definitions) {
        const auto target = apply_call(definition, *env->types()).value();
        const apiserver::resource_path path{target->group, target->version, target->resource};
        const auto request = apiserver::create(apiserver::admin(), path, definition);
        const auto created = co_await server.execute(request);
        if (!created->ok() && created->reason() != "AlreadyExists") co_return failure(std::string(created->message()));
      }
    }
    if (!call) co_return failure(call.error());
    const auto reply = co_await apiserver::client(self->core(), api, apply_timeout).execute(*call);
    if (reply->ok()) co_return error_or<>();
    if (api::string_at(object, {"kind"}) != "Secret") co_return failure(std::string(reply->message()));
    // The message may quote a value of the Secret, which must not reach the log.
    co_return failure(fmt::format("rejected with status {}; apply the file with kubectl to see why", reply->code));
  } catch (const request_error& error) {
    co_return failure(text_of(error.cause()));
  }
}

/// The timer is set at the end, so passes never overlap.
task<> applier_state::poll() {
  if (!version) inventory = config.source->load_inventory();
  if (auto current = config.source->version(); current != version) {
    version = std::move(current);
    manifests = policies::manifests::collect_manifests(config.source->read());
    for (auto& entry : config.source->skipped())
      manifests.skipped.push_back(std::move(entry));
    for (const auto& entry : manifests.skipped)
      spdlog::warn("manifests: skipped file={} reason={}", entry.file, entry.cause);
    spdlog::info("manifests: loaded objects={}", manifests.objects.size());
    failed_passes = 0;
    due = {};
  }
  if (api && self->clock().now() >= due) {
    errors = manifests.errors;
    const bool lacks_helm_types = env->types()->find_stored(policies::helm::charts_type) == nullptr;
    for (const auto& object : manifests.objects) {
      if (!api) break;
      // A chart must not be installed without its HelmChartConfig, which this pass may have failed to apply.
      if (lacks_helm_types && !errors.empty() && env->types()->find_stored(policies::helm::charts_type) != nullptr &&
          api::string_at(object.body, {"apiVersion"}) == policies::helm::api_version)
        continue;
      const auto applied = co_await apply(object.body);
      if (applied) continue;
      const auto cause = fmt::format("{}: {}", object.title, applied.error());
      // Any other error than an unknown kind comes from the API, which can quote the object's values.
      const auto summary = applied.error().code() == error_code::unsupported
                               ? cause
                               : fmt::format("{} was not applied {}", object.title, policies::outside_text::withheld);
      errors.push_back({object.file, cause, summary});
    }
    if (api) pass_ended();
    co_await report_removed_objects();
  }
  poll_timer.start(manifest_poll_interval);
}

task<std::optional<bool>> applier_state::is_left_over(const api::json::object& entry) {
  const auto call = apply_call(entry, *env->types());
  if (!call || !api) co_return std::nullopt;
  const auto& target = **call;
  // A cluster-scoped object stays the same if its manifest names another namespace.
  const auto title = fmt::format("{} {}", api::string_at(entry, {"kind"}), target.name);
  if (target.ns.empty() &&
      std::ranges::count(manifests.objects, title, &policies::manifests::manifest_object::title) > 0)
    co_return false;
  const apiserver::resource_path path{target.group, target.version, target.resource};
  const api::object_key key{target.ns, target.name};
  const auto request = apiserver::get(apiserver::admin(), path, key);
  const apiserver::client server(self->core(), api, apply_timeout);
  try {
    const auto reply = co_await server.execute(request);
    if (reply->ok() || reply->code == 404) co_return reply->ok();
    spdlog::warn("manifests: lookup_failed object={} status={}", title, reply->code);
  } catch (const request_error& error) {
    spdlog::warn("manifests: lookup_failed object={} error={}", title, text_of(error.cause()));
  }
  co_return std::nullopt;
}

task<> applier_state::report_removed_objects() {
  auto next = policies::manifests::compare_inventory(inventory, manifests);
  const health::reporter problems(*self);
  auto resolved = std::exchange(left_over, {});
  for (const auto& entry : next.removed) {
    const auto remains = co_await is_left_over(entry.get_object());
    if (remains.value_or(true)) next.defined.push_back(entry);
    if (!remains.value_or(false)) continue;
    const auto ns = api::string_at(entry, {"metadata", "namespace"});
    const auto subject = fmt::format("{} {}{}{}", api::string_at(entry, {"kind"}), ns, ns.empty() ? "" : "/",
                                     api::string_at(entry, {"metadata", "name"}));
    problems.raise(health::manifest_object_not_deleted, subject,
                   fmt::format("the object was removed from {}, but still exists", api::string_at(entry, {"file"})));
    left_over.insert(subject);
    resolved.erase(subject);
  }
  for (const auto& subject : resolved)
    problems.clear(health::manifest_object_not_deleted, subject);
  if (text::equal_json(inventory, next.defined)) co_return;
  inventory = std::move(next.defined);
  if (const auto saved = config.source->save_inventory(inventory); !saved)
    spdlog::warn("manifests: inventory_not_saved error={}", saved.error().message());
}

void applier_state::pass_ended() {
  // The first passes often fail because a CRD or a webhook from the same files is not ready yet.
  constexpr int quiet_passes = 2, backoff_steps = 5;
  failed_passes = errors.empty() ? 0 : std::min(failed_passes + 1, backoff_steps + 1);
  const auto retry_delay =
      policies::queueing::backoff_delay(std::chrono::seconds(1), manifest_resync_interval, failed_passes);
  due = self->clock().now() + (errors.empty() ? manifest_resync_interval : retry_delay);
  waiter.notify(status_atom::value, text::valid_utf8(api::json::serialize(describe())));
  if (errors.empty() || failed_passes > quiet_passes) report_files();
  if (errors.empty()) return reporter.report({});
  if (failed_passes <= quiet_passes) return;
  const auto more = errors.size() > 1 ? fmt::format(" (and {} more errors)", errors.size() - 1) : std::string();
  const auto& first = errors.front();
  const auto cause = policies::outside_text::from_host(first.cause);
  const auto summary = first.summary.empty() ? cause.shown_to(policies::audience::cluster()) : first.summary;
  reporter.report({"ApplyFailed", fmt::format("{}: {}{}", first.file, summary, more)});
}

void applier_state::report_files() {
  const health::reporter problems(*self);
  const auto before = std::exchange(reported, {});
  for (const auto& error : errors) {
    auto& cause = reported["manifest " + error.file];
    cause.append(cause.empty() ? "" : "; ").append(error.cause);
  }
  for (const auto& [subject, cause] : before)
    if (!reported.contains(subject)) problems.clear(health::manifests_not_applied, subject);
  for (const auto& [subject, cause] : reported)
    problems.raise(health::manifests_not_applied, subject, cause);
}

task_actor::behavior_type manifest_applier(applier_state::self_pointer self, const environment_ptr& env,
                                           const directory::directory_actor& directory, const applier_config& config,
                                           const weak_handle<manifest_waiter_actor>& waiter) {
  auto& s = self->state;
  s.waiter = waiter;
  s.env = env;
  s.config = config;
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, s.api);
  s.reporter.start(needs, env, {config.node_name, "manifests", health::manifests_not_applied.reason});
  tell_state(self, [&s] { return s.describe(); });
  s.poll_timer.start(std::chrono::milliseconds(200));
  return no_messages();
}

struct manifest_waiter_state {
  static inline const char* name = "manifest_waiter";
  bool started = false;
  /// The supervisor lists this actor under the name of the applier, so users look for its state here.
  std::string applier_status = "{}";
};

/// Waits until the manifests directory exists.
void start_applier(stateful<manifest_waiter_state, manifest_waiter_actor::base>* self, const environment_ptr& env,
                   const directory::directory_actor& directory, const applier_config& config) {
  self->state.started = config.source->exists();
  if (!self->state.started)
    return self->after("find_directory", tick_delay(self->clock(), std::chrono::seconds(5)),
                       [=] { start_applier(self, env, directory, config); });
  const weak_handle<manifest_waiter_actor> waiter(self);
  self->link_to(spawn_blocking(*self, *env, manifest_applier, env, directory, config, waiter));
}

manifest_waiter_actor::behavior_type manifest_waiter(stateful<manifest_waiter_state, manifest_waiter_actor::base>* self,
                                                     const environment_ptr& env,
                                                     const directory::directory_actor& directory,
                                                     const applier_config& config) {
  tell_state(self, [self] {
    auto out = api::parse_or_empty(self->state.applier_status);
    out["directoryFound"] = self->state.started;
    return out;
  });
  self->defer("find_directory", [=] { start_applier(self, env, directory, config); });
  return {[self](status_atom, const std::string& status) { self->state.applier_status = status; }};
}

} // namespace

caf::actor spawn_manifest_applier(caf::local_actor& parent, const environment_ptr& env,
                                  const directory::directory_actor& directory, applier_config config) {
  return any_actor(parent.spawn(manifest_waiter, env, directory, std::move(config))).handle();
}

} // namespace troupe::actors::manifests
