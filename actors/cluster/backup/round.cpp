#include "actors/cluster/backup/round.hpp"
#include "actors/framework/base/inspect.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

/// Writes a session's output to a draft. The round calls `commit` after the session has exited.
class draft_outlet final : public outlet {
public:
  explicit draft_outlet(std::unique_ptr<draft> to) : draft_(std::move(to)) {}

  void refuse(const api::status& reason) override { written_ = tl::unexpected(reason.message); }
  void begin(std::function<void()>, std::function<void()>) override {}
  bool write(std::string piece) override { return (written_ = draft_->write(piece)).has_value(); }
  [[nodiscard]] std::size_t pending() const override { return 0; }
  void finish() override { finished_ = true; }

  outcome<void> commit() {
    const auto complete = std::move(draft_);
    if (!written_) return written_;
    if (!finished_) return tl::unexpected<std::string>("the store stopped responding during the backup");
    return complete->commit();
  }

private:
  std::unique_ptr<draft> draft_;
  outcome<void> written_;
  bool finished_ = false;
};

struct round_state {
  static inline const char* name = "backup_round";
  using self_pointer = stateful<round_state>*;
  explicit round_state(self_pointer s) : self(s) {}
  ~round_state() {
    if (writer) actors::notify(writer, caf::exit_msg{{}, caf::exit_reason::user_shutdown});
  }

  [[nodiscard]] policies::cluster::backup_names names() const { return {config.cluster_id, config.node_name}; }
  outcome<void> begin();
  outcome<void> commit();
  outcome<void> upload();
  outcome<void> prune(archive& place) const;
  void finish(const outcome<void>& saved);

  self_pointer self;
  environment_ptr env;
  directory::directory_actor directory;
  schedule_config config;
  round_request request;
  api::time_point taken;
  std::shared_ptr<draft_outlet> output;
  caf::actor writer;
  policies::cluster::backup_result result;
};

/// Starts `writer` if a backup is due.
outcome<void> round_state::begin() {
  const auto own = names();
  const auto present = config.local->list(own.prefix());
  if (!present) return tl::unexpected(present.error());
  taken = std::chrono::floor<std::chrono::seconds>(env->now());
  result.saved = own.newest(*present, taken);
  if (request.list_only || !policies::cluster::is_backup_due(result.saved, config.interval, env->now())) return {};
  if (auto problem = env->clock_problem(); !problem.empty()) return tl::unexpected(std::move(problem));
  for (const auto& file : *present)
    if (const auto removed = own.is_partial(file) ? config.local->remove(file) : outcome<void>(); !removed)
      spdlog::warn("backup: partial_file_not_removed name={} error=\"{}\"", file, removed.error());
  return config.local->create(own.at(taken)).map([this](std::unique_ptr<draft> created) {
    output = std::make_shared<draft_outlet>(std::move(created));
    writer = spawn_blocking(*self, *env, session, env, directory, config.session, outlet_ptr(output));
    self->monitor(writer);
  });
}

outcome<void> round_state::commit() {
  writer = nullptr;
  if (auto committed = output->commit(); !committed) return committed;
  result.saved = taken;
  spdlog::info("backup: saved name={}", names().at(taken));
  return {};
}

outcome<void> round_state::prune(archive& place) const {
  const auto present = place.list(names().prefix());
  if (!present) return tl::unexpected(present.error());
  for (const auto& file : names().expired(*present, config.retention, env->now()))
    if (auto removed = place.remove(file); !removed) return removed;
  return {};
}

outcome<void> round_state::upload() {
  if (!config.open_remote || !result.saved) return {};
  const auto newest = *result.saved;
  const auto remote = config.open_remote({.given_up = request.canceled});
  if (!remote) return tl::unexpected(remote.error());
  const auto present = (*remote)->list(names().prefix());
  if (!present) return tl::unexpected(present.error());
  result.uploaded = names().newest(*present, env->now());
  if (result.uploaded < newest) {
    if (auto copied = (*remote)->copy(*config.local, names().at(newest)); !copied) return copied;
    result.uploaded = newest;
    spdlog::info("backup: uploaded name={}", names().at(newest));
  }
  return prune(**remote);
}

void round_state::finish(const outcome<void>& saved) {
  if (!request.list_only) {
    if (const auto uploaded = upload(); !uploaded) result.failure = {"UploadFailed", uploaded.error()};
    const auto pruned = saved.and_then([this] { return prune(*config.local); });
    if (!pruned) result.failure = {"BackupFailed", pruned.error()};
  }
  request.done(result);
  self->quit();
}

caf::behavior backup_round(round_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                           schedule_config config, round_request request) {
  auto& s = self->state;
  s.env = std::move(env);
  s.directory = std::move(directory);
  s.config = std::move(config);
  s.request = std::move(request);
  self->set_down_handler([&s](caf::down_msg&) { s.finish(s.commit()); });
  tell_state(self, [&s] { return api::json::object{{"writing", static_cast<bool>(s.writer)}}; });
  self->send(self, run_atom::value);
  return {[&s](run_atom) {
    if (const auto begun = s.begin(); !s.writer) s.finish(begun);
  }};
}

} // namespace

caf::actor spawn_round(caf::local_actor& parent, const environment_ptr& env,
                       const directory::directory_actor& directory, schedule_config config, round_request request) {
  return spawn_blocking(parent, *env, backup_round, env, directory, std::move(config), std::move(request));
}

} // namespace troupe::actors::backup
