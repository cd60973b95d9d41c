#include "actors/controller_manager/storage_migrator.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/apiserver/interface/storage_migration.hpp"
#include "policies/controller_manager/storage_migration/pace.hpp"
#include "policies/framework/health/problems/storage_migration_stalled.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>
#include <fmt/format.h>
#include <map>

// The migrator sends an empty patch for each object. The API server stores this controller's writes even if they change
// nothing. After each page, the controller saves the continue token in the annotation
// `troupe.dev/migration-checkpoint`, together with the generation of the CRD.
//
// The update of `storedVersions` requires that the CRD is unchanged. As in Kubernetes, an API server that has not
// loaded the new CRD yet can still update an object in the old version; the controller checks only the types of its own
// host.

namespace troupe::actors::controller {

namespace {

namespace migrations = policies::storage_migration;

const apiserver::resource_path migrations_path{"storagemigration.k8s.io", "v1", "storageversionmigrations"};
const apiserver::resource_path crds_path{"apiextensions.k8s.io", "v1", "customresourcedefinitions"};

/// An API server of an earlier release also responds with 404 if it does not know the resource type.
bool says_object_is_missing(const apiserver::reply& reply, std::string_view name) {
  return reply.code == 404 && reply.object && api::string_at(reply.object->body(), {"details", "name"}) == name;
}

/// Follows StorageVersionMigrations.
using migrator_actor = informer::follower_actor;

class storage_migrator_state {
public:
  static inline const char* name = "storage_migrator";
  explicit storage_migrator_state(stateful<storage_migrator_state, migrator_actor::base>* self) : self_(self) {}

  void start(environment_ptr env, directory::directory_actor directory);
  void changed(const informer::update& update);

private:
  struct pending_migration {
    object_handle object{};
    migrations::migration_pace pace{};
    std::string fatal_error{}; ///< The next step writes it to the status.
  };

  task<> run();
  [[nodiscard]] std::vector<std::string> due_migrations() const;
  task<> take_turn(std::string uid);

  // These throw `migrations::failure`. The first two return true if the migration needs no further step.
  task<bool> step(pending_migration& work);
  task<bool> migrate_page(pending_migration& work, const apiserver::resource_path& target, object_handle definition);
  task<> rewrite(const apiserver::resource_path& target, const api::object_key& key);
  task<> set_status(pending_migration& work, migrations::phase next, std::string message, std::int64_t revision);
  task<> mark_definition(object_handle& definition, const pending_migration& work, migrations::phase next);
  /// Returns null if there is no such object.
  task<object_handle> read(const apiserver::resource_path& type, std::string object_name);
  /// Replaces `object` with the result.
  task<> patch(const apiserver::resource_path& type, object_handle& object, const api::json::object& changes,
               const char* subresource);
  task<shared<apiserver::reply>> send(apiserver::call_ptr request);

  stateful<storage_migrator_state, migrator_actor::base>* self_;
  environment_ptr env_;
  apiserver::apiserver_actor server_;
  apiserver::user identity_ = apiserver::component(policies::pipeline::migrator_user);
  /// By UID. Only the one running task erases entries, so its references stay valid.
  std::map<std::string, pending_migration> pending_;
  bool running_ = false;
};

void storage_migrator_state::start(environment_ptr env, directory::directory_actor directory) {
  env_ = std::move(env);
  const dependencies needs(self_, std::move(directory));
  needs.bind(roles::api_server, server_);
  needs.follow("storageversionmigrations.storagemigration.k8s.io");
  tell_state(self_, [this] { return api::json::object{{"apiServer", bool(server_)}, {"pending", pending_.size()}}; });
}

void storage_migrator_state::changed(const informer::update& update) {
  for (const auto& change : update.changes) {
    if (change.after && !migrations::is_finished(*change.after))
      pending_.try_emplace(std::string(change.after->uid()), pending_migration{change.after});
    if (change.after || !change.before) continue;
    if (const auto found = pending_.find(std::string(change.before->uid())); found != pending_.end())
      found->second.pace.migration_deleted();
  }
  if (!pending_.empty() && !std::exchange(running_, true)) start_task(run());
}

task<> storage_migrator_state::run() {
  const caf::timespan poll_interval = std::chrono::milliseconds(250);
  while (!pending_.empty()) {
    const auto due = due_migrations();
    if (due.empty()) co_await wait_for(self_->core(), poll_interval);
    for (const auto& uid : due)
      co_await take_turn(uid);
  }
  running_ = false;
}

std::vector<std::string> storage_migrator_state::due_migrations() const {
  std::map<api::group_resource, const pending_migration*> first;
  for (const auto& [uid, work] : pending_) {
    auto& best = first[migrations::resource_of(*work.object)];
    if (!best || migrations::runs_before(*work.object, *best->object)) best = &work;
  }
  std::vector<std::string> out;
  for (const auto& [resource, work] : first)
    if (work->pace.is_due(self_->clock().now())) out.emplace_back(work->object->uid());
  return out;
}

task<> storage_migrator_state::take_turn(std::string uid) {
  auto& work = pending_.at(uid);
  const auto subject = fmt::format("storageversionmigrations/{}", work.object->name());
  migrations::failure failure;
  try {
    const bool done = co_await step(work);
    health::reporter(*self_).set(health::storage_migration_stalled, subject, "");
    work.pace.step_succeeded();
    if (done) pending_.erase(uid);
    co_return;
  } catch (const migrations::failure& error) {
    failure = error;
  }
  if (failure.permanent) {
    work.fatal_error = failure.message;
    co_return;
  }
  work.pace.step_failed(self_->clock().now());
  try {
    co_await set_status(work, migrations::phase::stalled, failure.message, 0);
  } catch (const migrations::failure& error) {
    failure.message += "; " + error.message;
  }
  health::reporter(*self_).set(health::storage_migration_stalled, subject, failure.message);
}

task<bool> storage_migrator_state::step(pending_migration& work) {
  // The informer may not show the last checkpoint yet.
  const std::string migration_name(work.object->name());
  const auto latest = co_await read(migrations_path, migration_name);
  const bool is_active =
      latest && latest->uid() == work.object->uid() && !latest->deleting() && !migrations::is_finished(*latest);
  if (is_active) work.object = latest;
  const auto resource = migrations::resource_of(*work.object).text();
  auto definition = co_await read(crds_path, resource);
  if (!is_active || !work.fatal_error.empty()) {
    co_await mark_definition(definition, work, migrations::phase::failed);
    if (is_active) co_await set_status(work, migrations::phase::failed, work.fatal_error, 0);
    co_return true;
  }

  const auto types = env_->types();
  const auto found = migrations::target_of(*work.object, *types, env_->now());
  if (!found) throw migrations::failure(found.error());
  const auto& type = **found;
  if (!type.custom)
    definition = object_handle();
  else if (!definition || migrations::storage_version_of(*definition) != type.gvk.version)
    throw migrations::failure{"the API server has not loaded the latest CRD yet"};
  co_await mark_definition(definition, work, migrations::phase::running);
  const apiserver::resource_path target{type.gvk.group, type.gvk.version, type.resource.resource};
  co_return co_await migrate_page(work, target, definition);
}

task<bool> storage_migrator_state::migrate_page(pending_migration& work, const apiserver::resource_path& target,
                                                object_handle definition) {
  auto position = migrations::checkpoint_of(*work.object, definition.pointer().get());
  auto list = *apiserver::list(identity_, target);
  list.query["limit"] = std::to_string(work.pace.page_size());
  if (!position.continue_token.empty()) list.query["continue"] = position.continue_token;
  const auto page = co_await send(share(std::move(list)));
  if (page->ok()) {
    const auto progress = fmt::format("Objects rewritten: {}", position.objects);
    // A retry keeps the Stalled condition until its page is done.
    if (!work.pace.is_retry()) co_await set_status(work, migrations::phase::running, progress, page->revision);
    std::size_t bytes = 0;
    for (const auto& object : page->items) {
      bytes += object->text_bytes();
      const auto key = object->key();
      co_await rewrite(target, key);
    }
    work.pace.page_rewritten(page->items.size(), bytes);
    position.objects += std::ssize(page->items);
    position.continue_token = page->continue_token;
  } else if (page->code == 410 && !position.continue_token.empty()) {
    // The list's revision is compacted. The error has a token for the same position at the newest revision.
    position.continue_token = api::string_at(page->object->metadata(), {"continue"});
  } else {
    throw migrations::failure{fmt::format("cannot list {}: {}", target.resource, page->message())};
  }

  if (!page->ok() || !position.continue_token.empty()) {
    const auto checkpoint = migrations::checkpoint_patch(*work.object, position);
    co_await patch(migrations_path, work.object, checkpoint, "");
    co_return false;
  }
  // The CRD comes first, so that a client that waits for the migration can remove the old version at once.
  co_await mark_definition(definition, work, migrations::phase::succeeded);
  const auto summary = fmt::format("Objects rewritten: {}", position.objects);
  co_await set_status(work, migrations::phase::succeeded, summary, page->revision);
  co_return true;
}

task<> storage_migrator_state::rewrite(const apiserver::resource_path& target, const api::object_key& key) {
  auto request = *apiserver::merge_patch(identity_, target, key, {});
  request.query["fieldManager"] = policies::pipeline::migrator_field_manager;
  const auto reply = co_await send(share(std::move(request)));
  if (reply->ok() || says_object_is_missing(*reply, key.name)) co_return;
  throw migrations::failure{fmt::format("cannot rewrite {}: {}", key.text(), reply->message()),
                            migrations::is_permanent(reply->code)};
}

task<> storage_migrator_state::set_status(pending_migration& work, migrations::phase next, std::string message,
                                          std::int64_t revision) {
  const auto changes = migrations::status_patch(*work.object, next, message, revision, env_->now());
  co_await patch(migrations_path, work.object, changes, "status");
}

task<> storage_migrator_state::mark_definition(object_handle& definition, const pending_migration& work,
                                               migrations::phase next) {
  if (!definition) co_return;
  const auto changes = migrations::definition_patch(*definition, work.object->name(), next, env_->now());
  co_await patch(crds_path, definition, changes, "status");
}

task<object_handle> storage_migrator_state::read(const apiserver::resource_path& type, std::string object_name) {
  const auto request = apiserver::get(identity_, type, {"", object_name});
  const auto reply = co_await send(request);
  if (reply->ok()) co_return reply->object;
  if (says_object_is_missing(*reply, object_name)) co_return object_handle();
  throw migrations::failure{fmt::format("cannot read {}/{}: {}", type.resource, object_name, reply->message())};
}

task<> storage_migrator_state::patch(const apiserver::resource_path& type, object_handle& object,
                                     const api::json::object& changes, const char* subresource) {
  if (changes.empty()) co_return;
  const auto request = apiserver::merge_patch(identity_, type, object->key(), changes, subresource);
  const auto reply = co_await send(request);
  if (!reply->ok())
    throw migrations::failure{fmt::format("cannot update {}/{}: {}", type.resource, object->name(), reply->message())};
  object = reply->object;
}

task<shared<apiserver::reply>> storage_migrator_state::send(apiserver::call_ptr request) {
  if (!server_) throw migrations::failure{"the API server is not available"};
  const apiserver::client server(self_->core(), server_, std::chrono::minutes(1));
  const auto reply = co_await server.execute(std::move(request)).or_error();
  if (!reply) throw migrations::failure{text_of(reply.error())};
  co_return *reply;
}

migrator_actor::behavior_type storage_migrator(stateful<storage_migrator_state, migrator_actor::base>* self,
                                               environment_ptr env, directory::directory_actor directory) {
  self->state.start(std::move(env), std::move(directory));
  return {[self](changed_atom, const shared<informer::update>& update) { self->state.changed(*update); }};
}

} // namespace

supervisor::child_spec storage_migrator_child(const environment_ptr& env, const directory::directory_actor& directory) {
  return supervisor::child_of("controller/storage-version-migrator", storage_migrator, env, directory);
}

} // namespace troupe::actors::controller
