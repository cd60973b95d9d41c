#include "actors/cluster/backup/round.hpp"
#include "actors/cluster/backup/cluster_backups.hpp"
#include "actors/cluster/backup/destination.hpp"
#include "actors/framework/base/inspect.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

/// Writes a session's output to a draft. The round calls `commit` after the session has exited.
class draft_outlet final : public outlet {
public:
  explicit draft_outlet(std::unique_ptr<draft> to) : draft_(std::move(to)) {}

  void refuse(const api::status& reason) override { written_ = failure(reason.message); }
  void begin(std::function<void()>, std::function<void()>) override {}
  bool write(std::string piece) override { return (written_ = draft_->write(piece)).has_value(); }
  [[nodiscard]] std::size_t pending() const override { return 0; }
  void finish() override { finished_ = true; }

  error_or<> commit() {
    const auto complete = std::move(draft_);
    if (!written_) return written_;
    if (!finished_) return failure("the store stopped responding during the backup");
    return complete->commit();
  }

private:
  std::unique_ptr<draft> draft_;
  error_or<> written_;
  bool finished_ = false;
};

struct round_state {
  static inline const char* name = "backup_round";
  using self_pointer = stateful<round_state, task_actor::base>*;
  explicit round_state(self_pointer s) : self(s) {}
  ~round_state() {
    if (writer) actors::notify(writer, caf::exit_msg{{}, caf::exit_reason::user_shutdown});
  }

  [[nodiscard]] destinations places() const { return {self->core(), *env, directory, config, request.canceled}; }
  [[nodiscard]] backup_series series(archive& place) const { return {place, config, lineage.value().id}; }
  task<> attempt(const char* reason, task<> step);
  task<> begin();
  task<> commit();
  task<> upload();
  task<> start();
  task<> finish();

  self_pointer self;
  environment_ptr env;
  directory::directory_actor directory;
  schedule_config config;
  round_request request;
  std::optional<policies::cluster::backup_lineage> lineage;
  std::optional<backup_series> local;
  backup_entry next;
  std::shared_ptr<draft_outlet> output;
  caf::actor writer;
  policies::cluster::backup_result result;
};

task<> round_state::attempt(const char* reason, task<> step) {
  try {
    co_await step;
  } catch (const std::runtime_error& error) {
    if (result.failure.reason.empty()) result.failure = {reason, error.what()};
  }
}

/// Starts `writer` if a backup is due.
task<> round_state::begin() {
  const auto known = places();
  lineage = co_await known.lineage();
  const auto use = request.list_only ? destination_use::read : destination_use::write;
  co_await known.open_directory(use);
  auto& own = local.emplace(series(*config.local));
  if (request.list_only) co_return;
  if (const auto problem = env->clock_problem(); !problem.empty()) throw command_error(problem);
  try {
    own.maintain(env->now());
  } catch (const std::runtime_error& error) {
    result.failure = {"BackupFailed", error.what()}; // A file that cannot be deleted must not stop new backups.
  }
  if (!request.forced && !policies::cluster::is_backup_due(own.history(), config.interval, env->now())) co_return;
  next = own.next(env->now());
  output = std::make_shared<draft_outlet>(unwrap(config.local->create(next.id)));
  writer = any_actor(spawn_blocking(*self, *env, session, env, directory, config.session, outlet_ptr(output))).handle();
  self->monitor(writer);
}

task<> round_state::commit() {
  writer = nullptr;
  result.failure = {};
  unwrap(output->commit());
  result.created = config.local->location() + next.id;
  spdlog::info("backup: saved name={}", next.id);
  local.value().add(next, env->now());
  co_return;
}

task<> round_state::upload() {
  const auto known = places();
  const auto bucket = co_await known.open_bucket(destination_use::write);
  auto own = series(*bucket);
  result.uploaded = policies::cluster::last_success(own.history(), env->now());
  own.upload(*bucket, local.value(), !result.created.empty(), env->now());
  result.uploaded = policies::cluster::last_success(own.history(), env->now());
}

task<> round_state::start() {
  result.saved = request.last.saved;
  result.uploaded = request.last.uploaded;
  co_await attempt("BackupFailed", begin());
  if (request.list_only) result.failure = {}; // The store may still be starting.
  if (!writer) co_await finish();
}

task<> round_state::finish() {
  if (writer) co_await attempt("BackupFailed", commit());
  if (local) result.saved = policies::cluster::last_success(local->history(), env->now());
  if (local && config.open_remote && !request.list_only) co_await attempt("UploadFailed", upload());
  request.done(result);
  self->quit();
}

task_actor::behavior_type backup_round(round_state::self_pointer self, environment_ptr env,
                                       directory::directory_actor directory, schedule_config config,
                                       round_request request) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = std::move(directory);
  s.config = std::move(config);
  s.request = std::move(request);
  self->set_down_handler([&s](caf::down_msg&) { start_task(s.finish()); });
  tell_state(self, [&s] { return api::json::object{{"writing", static_cast<bool>(s.writer)}}; });
  self->defer("start", [&s] { start_task(s.start()); });
  return no_messages();
}

} // namespace

caf::actor spawn_round(caf::local_actor& parent, const environment_ptr& env,
                       const directory::directory_actor& directory, schedule_config config, round_request request) {
  return any_actor(spawn_blocking(parent, *env, backup_round, env, directory, std::move(config), std::move(request)))
      .handle();
}

} // namespace troupe::actors::backup
