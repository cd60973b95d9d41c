#include "actors/kubelet/offline/offline_state.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/kubelet/periodic_call.hpp"
#include "policies/api/pod.hpp"
#include "policies/framework/health/problems/file_repaired.hpp"
#include "policies/framework/health/problems/near_memory_budget.hpp"
#include "policies/framework/health/problems/offline_state_ignored.hpp"
#include "policies/framework/health/problems/offline_state_not_removed.hpp"
#include "policies/framework/health/problems/offline_state_not_saved.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/offline/local_addresses.hpp"
#include "policies/kubelet/offline/state_file.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace offline = policies::offline;

namespace {

constexpr caf::timespan damage_check_interval = std::chrono::seconds(20);
/// Collects the checkpoints of pods that start together.
constexpr caf::timespan republish_delay = std::chrono::milliseconds(50);

bool is_active(const object_handle& pod) { return pod && !pod->deleting() && !api::is_terminal(*pod); }

shared<informer::update> restored_update(const api::group_resource& type, const api::object_table& objects) {
  return share(informer::update{type, true, informer::restored_revision, {}, objects});
}

bool same_objects(const api::object_table& a, const api::object_table& b) {
  return a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin(), [](const auto& x, const auto& y) {
           return x == y || text::equal_json(x->body(), y->body());
         });
}

bool has_partial_objects(const offline::tables& state) {
  for (const auto* resource : {"configmaps", "secrets"})
    for (const auto& object : offline::table_of(state, {"", resource}))
      if (object->is_partial()) return true;
  return false;
}

/// Whether a file is too large to have its objects in memory beside the live ones.
bool is_large_state(std::size_t bytes, const memory_budget& budget) { return bytes > budget.limit() / 32; }

/// Keeps the offline state file equal to a set of tables. It appends the differences, and rewrites the file when that
/// has doubled in size. All calls block.
class state_log {
public:
  using tables = policies::offline::tables;

  state_log() = default;
  state_log(std::shared_ptr<state_disk> disk, std::string owner) : disk_(std::move(disk)), owner_(std::move(owner)) {}

  /// Returns the saved objects of `types`. A file that cannot be used is reported, and the next write replaces it.
  [[nodiscard]] tables load(const std::vector<api::group_resource>& types, memory_budget& budget,
                            const health::reporter& problems);
  /// After a failure, removes the file if it is outdated, because it could start pods that were deleted.
  [[nodiscard]] error_or<> save(tables state);
  [[nodiscard]] error_or<> discard_file();
  /// Makes the next `save` rewrite the file.
  void request_rewrite() { appendable_ = false; }

  [[nodiscard]] bool is_damaged() const { return appendable_ && disk_->is_damaged(); }
  [[nodiscard]] bool has_obsolete_secret() const { return obsolete_secret_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
  std::shared_ptr<state_disk> disk_;
  std::string owner_;
  tables written_;
  std::size_t bytes_ = 0, bytes_after_rewrite_ = 0;
  bool appendable_ = false, obsolete_secret_ = false;
};

/// A file of up to this size is not worth a rewrite.
constexpr std::size_t rewrite_min_bytes = std::size_t{256} << 10;
state_log::tables state_log::load(const std::vector<api::group_resource>& types, memory_budget& budget,
                                  const health::reporter& problems) {
  if (disk_->size() == 0) return {};
  std::size_t bytes = 0;
  offline::file_decoder decoder(owner_, [&types](const auto& type) { return std::ranges::count(types, type) > 0; });
  const auto done = disk_->read([&](std::string_view piece) -> error_or<> {
    bytes += piece.size();
    budget.count_growth(static_cast<std::int64_t>(piece.size()));
    if (is_large_state(bytes, budget) && budget.pressure() >= memory_budget::pressure_level::full)
      return failure("it does not fit into the memory budget");
    decoder.add(piece);
    return {};
  });
  auto file = done.and_then([&decoder] { return decoder.finish(); });
  if (!file) {
    problems.record(health::offline_state_ignored, offline_state_file, file.error().message());
    return {};
  }
  if (file->torn) spdlog::warn("offline: incomplete_write_skipped file={}", offline_state_file);
  written_ = std::move(file->state);
  bytes_ = bytes;
  bytes_after_rewrite_ = file->first_batch_bytes;
  appendable_ = !file->torn && !file->has_skipped_types;
  obsolete_secret_ = file->obsolete_secret;
  return written_;
}

error_or<> state_log::save(tables state) {
  const auto added = appendable_ ? offline::size_of_changes(written_, state) : 0;
  const bool rewrite = !appendable_ || bytes_ + added > std::max(2 * bytes_after_rewrite_, rewrite_min_bytes);
  error_or<> done;
  if (rewrite)
    done = disk_->replace([&](const state_disk::byte_sink& sink) { offline::encode_file(owner_, state, sink); });
  else if (added > 0)
    done = disk_->append([&](const state_disk::byte_sink& sink) { offline::encode_changes(written_, state, sink); });
  appendable_ = done.has_value();
  if (done) {
    bytes_ = rewrite ? disk_->size() : bytes_ + added;
    if (rewrite) bytes_after_rewrite_ = bytes_;
    obsolete_secret_ = !rewrite && (obsolete_secret_ || offline::has_obsolete_secret(written_, state));
    written_ = std::move(state);
  } else if (!offline::may_keep_saved(written_, std::move(state))) {
    if (const auto removed = discard_file(); !removed)
      return tl::unexpected(done.error().message() +
                            "; the outdated file cannot be removed: " + removed.error().message());
  }
  return done;
}

error_or<> state_log::discard_file() {
  appendable_ = false;
  if (auto removed = disk_->remove(); !removed) return removed;
  written_.clear();
  bytes_ = 0;
  obsolete_secret_ = false;
  return {};
}

using offline_state_inside = checkpoint_store_actor::extend<
    /// From the informers of the saved types.
    caf::reacts_to<changed_atom, shared<informer::update>>>;

struct offline_state_state {
  static inline const char* name = "offline_state";
  using self_pointer = stateful<offline_state_state, offline_state_inside::base>*;
  explicit offline_state_state(self_pointer s) : self(s) {}

  void start(const directory::directory_actor& directory);
  /// Adds the saved objects of the types that `known` lacks.
  void load_saved(bool only_pods);
  void on_update(const informer::update& update);
  bool apply_nodes(const informer::update& update);
  void on_checkpoint(const object_handle& checkpoint);
  void record_ended_pod();
  void schedule_write();
  void write();
  void schedule_erase();
  void erase_obsolete_secrets();
  void on_restore_timer();
  void publish();
  [[nodiscard]] api::json::object describe() const;

  self_pointer self;
  offline_config config;
  state_log log;
  offline::tables known;     ///< Live objects, or saved ones until their type is listed
  offline::tables published; ///< What the current informers were last given
  std::map<api::group_resource, informer::dated_informer_actor> informers;
  std::set<api::group_resource> live;
  apiserver::apiserver_actor api_server;
  caf::timespan waited{0};
  std::string write_error;
  bool restoring = false, dirty = false;
  bool is_load_deferred = false; ///< The file has types that are read only if they cannot be listed.
  actor_timer write_timer{self->core(), "write", [this] { write(); }};
  actor_timer erase_timer{self->core(), "erase", [this] { erase_obsolete_secrets(); }};
  actor_timer publish_timer{self->core(), "publish", [this] { publish(); }};
  actor_timer restore_timer{self->core(), "restore", [this] { on_restore_timer(); }};
};

void offline_state_state::start(const directory::directory_actor& directory) {
  directory::offer(directory, roles::checkpoint_store, self);
  log = state_log(config.parts.disk, config.owner);
  load_saved(is_large_state(config.parts.disk->size(), *config.budget));
  known.try_emplace(offline::checkpoints_type);
  if (known.size() > 1 || is_load_deferred) restore_timer.start(config.restore_delay);
  schedule_erase();
  const auto check_damage = [this] {
    if (log.is_damaged()) schedule_write();
  };
  periodic_call{self->core(), "check_damage", damage_check_interval, check_damage}.start();
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, api_server);
  for (const auto& type : config.types)
    needs.follow(type.text(), type == offline::pods_type ? config.node_name : std::string(),
                 [this, type](const informer::dated_informer_actor& provider) {
                   informers[type] = provider;
                   published.erase(type);
                   live.erase(type);
                   publish();
                 });
}

void offline_state_state::load_saved(bool only_pods) {
  std::vector<api::group_resource> wanted(1, offline::checkpoints_type);
  for (const auto& type : config.types)
    if (type == offline::pods_type || (!only_pods && !known.contains(type))) wanted.push_back(type);
  known.merge(log.load(wanted, *config.budget, health::reporter(*self)));
  is_load_deferred = only_pods && log.bytes() > 0;
}

void offline_state_state::on_update(const informer::update& update) {
  if (update.restored()) return;
  live.insert(update.type);
  published.erase(update.type);
  if (live.size() == config.types.size()) is_load_deferred = false;
  if (restoring && live.size() == config.types.size()) {
    restoring = false;
    spdlog::info("offline: reconnected");
  }
  if (update.type == offline::nodes_type) {
    if (apply_nodes(update)) schedule_write();
    return;
  }
  informer::apply(known[update.type], update);
  if (!update.replace && update.changes.empty()) return;
  schedule_write();
  // The cluster may replace such a pod within milliseconds.
  const auto ends_pod = [](const informer::change& c) { return is_active(c.before) && !is_active(c.after); };
  if (update.type == offline::pods_type && std::ranges::any_of(update.changes, ends_pod)) record_ended_pod();
}

/// Writes at once, so that the pod does not start again after a power failure. Only a file that exists can start it.
void offline_state_state::record_ended_pod() {
  is_load_deferred = false;
  if (write_error.empty() || log.bytes() > 0) write();
}

/// Returns false if only heartbeats have changed.
bool offline_state_state::apply_nodes(const informer::update& update) {
  auto& nodes = known[offline::nodes_type];
  if (update.replace) nodes.clear();
  bool changed = update.replace;
  for (const auto& change : update.changes) {
    const auto key = (change.after ? change.after : change.before)->key();
    const auto before = nodes.find(key);
    const auto after = change.after ? offline::without_heartbeats(*change.after) : nullptr;
    if (before && after && text::equal_json(before->body(), after->body())) continue;
    after ? nodes.put(after) : nodes.erase(key);
    changed = true;
  }
  return changed;
}

void offline_state_state::on_checkpoint(const object_handle& checkpoint) {
  auto& checkpoints = known[offline::checkpoints_type];
  const auto before = checkpoints.find(checkpoint->key());
  checkpoints.put(checkpoint);
  schedule_write();
  if (api::is_terminal(*checkpoint) && !(before && api::is_terminal(*before))) record_ended_pod();
  if (restoring) publish_timer.start(republish_delay);
}

void offline_state_state::schedule_write() {
  dirty = true;
  write_timer.start(write_error.empty() ? config.write_delay : config.retry_delay);
}

void offline_state_state::write() {
  // A write would lose the types that are neither read nor listed yet.
  if (is_load_deferred || !std::exchange(dirty, false)) return;
  if (log.is_damaged()) {
    health::reporter(*self).record(health::file_repaired, offline_state_file,
                                   "the file was changed or deleted, so the node rewrites it");
    log.request_rewrite();
  }
  auto state = offline::objects_to_save(known);
  known[offline::checkpoints_type] = state[offline::checkpoints_type];
  // A file without some objects would start pods without their optional ConfigMaps and Secrets.
  const bool is_incomplete = has_partial_objects(state);
  constexpr auto cause = "the ConfigMaps and Secrets of the node's pods do not fit into its memory budget, so it "
                         "cannot start pods without the control plane";
  health::reporter(*self).set(health::near_memory_budget, offline_state_file, is_incomplete ? cause : "");
  const auto done = is_incomplete ? log.discard_file() : log.save(std::move(state));
  write_error = done ? std::string() : done.error().message();
  health::reporter(*self).set(health::offline_state_not_saved, offline_state_file, write_error);
  done ? schedule_erase() : schedule_write();
}

void offline_state_state::schedule_erase() {
  if (log.has_obsolete_secret()) erase_timer.start(config.erase_delay);
}

void offline_state_state::erase_obsolete_secrets() {
  if (!log.has_obsolete_secret()) return;
  log.request_rewrite();
  schedule_write();
}

void offline_state_state::on_restore_timer() {
  if (live.size() == config.types.size()) return;
  waited += config.restore_delay;
  if (api_server && waited < config.linked_restore_delay) return restore_timer.start(config.restore_delay);
  if (is_load_deferred) {
    load_saved(false);
    schedule_write();
  }
  restoring = true;
  spdlog::warn("offline: using_saved_state reason=\"the control plane is unreachable\"");
  publish();
  if (config.parts.restored) config.parts.restored();
}

/// Sends each table that has changed to its informer, unless that has live objects.
void offline_state_state::publish() {
  if (!restoring) return;
  for (const auto& [type, objects] : offline::with_local_addresses(known)) {
    const auto receiver = informers.find(type);
    if (live.contains(type) || receiver == informers.end() || !receiver->second) continue;
    if (const auto last = published.find(type); last != published.end() && same_objects(last->second, objects))
      continue;
    published[type] = objects;
    actors::notify(receiver->second, load_atom::value, restored_update(type, objects));
  }
}

api::json::object offline_state_state::describe() const {
  api::json::object objects;
  for (const auto& [type, table] : known)
    objects[type.text()] = table.size();
  return {{"usingSavedState", restoring},
          {"fileBytes", log.bytes()},
          {"unsavedChanges", dirty},
          {"writeError", write_error},
          {"objects", std::move(objects)}};
}

offline_state_inside::behavior_type offline_state_actor(offline_state_state::self_pointer self,
                                                        const directory::directory_actor& directory,
                                                        offline_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  self->set_exit_handler([self](caf::exit_msg& exit) {
    self->state.write();
    self->quit(exit.reason);
  });
  s.start(directory);
  tell_state(self, [&s] { return s.describe(); });
  return {
      [&s](changed_atom, const shared<informer::update>& update) { s.on_update(*update); },
      [&s](watch_atom, const caf::actor& kubelet) {
        const auto& type = offline::checkpoints_type;
        actors::notify(kubelet, changed_atom::value, restored_update(type, s.known[type]));
      },
      [&s](write_atom, const object_handle& checkpoint) { s.on_checkpoint(checkpoint); },
  };
}

struct discard_state {
  static inline const char* name = "discard_offline_state";
};

task_actor::behavior_type discard(stateful<discard_state, task_actor::base>* self,
                                  const std::shared_ptr<state_disk>& disk) {
  if (const auto removed = disk->remove(); !removed)
    health::reporter(*self).record(health::offline_state_not_removed, offline_state_file, removed.error().message());
  self->quit();
  return task_actor::behavior_type::make_empty_behavior();
}

} // namespace

supervisor::child_spec offline_state(const environment_ptr& env, const directory::directory_actor& directory,
                                     offline_config config) {
  supervisor::child_spec out{.name = roles::checkpoint_store.name(), .make = nullptr};
  for (const auto& type : config.types)
    out.variant += type.text() + " ";
  config.budget = env->memory();
  out.make = [env, directory, config = std::move(config)](caf::event_based_actor* parent) {
    return spawn_blocking(*parent, *env, offline_state_actor, directory, config);
  };
  return out;
}

supervisor::child_spec discard_offline_state(std::shared_ptr<state_disk> disk) {
  auto out = supervisor::child_of("discard_offline_state", discard, std::move(disk));
  out.restart = {.rule = policies::supervision::restart_rule::on_failure};
  return out;
}

} // namespace troupe::actors::kubelet
