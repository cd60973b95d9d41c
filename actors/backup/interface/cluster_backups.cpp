#include "actors/backup/interface/cluster_backups.hpp"
#include "actors/backup/interface/destination.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/backup/interface/backup_records.hpp"
#include "policies/backup/interface/cluster_series.hpp"
#include "policies/backup/interface/retention.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

using policies::cluster::backup_health;
using policies::cluster::backup_names;

std::string cluster_backups::record_folder() const { return metadata_folder(cluster_id_) + "checks/"; }

std::string cluster_backups::record_file(const backup_entry& backup) const {
  return fmt::format("{}{}.json", record_folder(), backup.id);
}

std::string cluster_backups::summary_file(const backup_entry& backup) const {
  return fmt::format("{}summaries/{}{}.json", metadata_folder(cluster_id_), backup.source,
                     policies::cluster::lineage_suffix(backup.lineage));
}

// A summary has copies of one series' records, so that a listing does not read a file for each backup. An older release
// or a concurrent command can change a record without it. Such a change keeps the record's size only if the health
// stays the same, so a copy with the listed size is valid.
cluster_backups::verification_records cluster_backups::records_of(const backup_entry& member,
                                                                  const net::s3::object_sizes& listed) const {
  const backup_names names(cluster_id_);
  const auto summary = api::parse_or_empty(place_.read(summary_file(member), 0, 0).value_or(""));
  verification_records records;
  for (const auto& [name, size] : listed) {
    const auto file = std::string_view(name).substr(record_folder().size());
    const auto backup = names.parse(file.substr(0, file.rfind('.')));
    if (!backup || backup->source != member.source || backup->lineage != member.lineage || name != record_file(*backup))
      continue;
    const auto copy = api::string_at(summary, {backup->id});
    records[backup->id] = copy.size() == size ? std::string(copy) : place_.read(name, 0, 0).value_or("");
  }
  return records;
}

void cluster_backups::update_summary(const backup_entry& backup, std::string record) const {
  auto listed = place_.list(record_folder());
  listed.erase(record_file(backup));
  auto records = records_of(backup, listed);
  if (!record.empty()) records[backup.id] = std::move(record);
  if (records.empty()) return place_.remove(summary_file(backup));
  try {
    place_.write(summary_file(backup), api::json::serialize(api::json::value_from(records)));
  } catch (const destination_full&) {
    place_.remove(summary_file(backup)); // The records alone give the same result.
  }
}

backup_list cluster_backups::list(std::string_view node) const {
  const backup_names names(cluster_id_);
  backup_list backups;
  for (const auto& [name, size] : place_.list_top_level(names.prefix() + std::string(node))) {
    const auto parsed = names.parse(name);
    if (!parsed || (!node.empty() && parsed->source != node)) continue;
    auto& backup = backups.emplace_back(*parsed);
    backup.bytes = static_cast<std::int64_t>(size);
  }
  const auto listed = backups.empty() ? net::s3::object_sizes() : place_.list(record_folder());
  std::map<std::string, verification_records> by_summary;
  for (auto& backup : backups) {
    const auto [series, is_new] = by_summary.try_emplace(summary_file(backup));
    if (is_new) series->second = records_of(backup, listed);
    policies::cluster::apply_verification(series->second[backup.id], backup);
  }
  policies::cluster::sort_backups(backups);
  return backups;
}

void cluster_backups::verify(backup_entry& backup, api::time_point now) const {
  if (backup.failed_drill) {
    backup.verified = now;
    return;
  }
  const auto read_all = [&](const storage::backup::reader::source& from) -> error_or<> {
    storage::backup::reader file(from);
    if (const auto head = file.open(); !head) return tl::unexpected(head.error().text());
    for (;;) {
      const auto next = file.next();
      if (!next) return tl::unexpected(next.error().text());
      const auto& record = *next;
      if (!record) return {};
      const auto* kv = std::get_if<storage::mvcc::key_value>(&*record);
      if (kv && kv->key == policies::cluster::volume_key_record) backup.key_revision = kv->create_revision;
    }
  };
  auto verified = place_.stream(backup.id, read_all);
  // Bytes can also change in transit, so only a second failure is damage. An outage makes the listing throw.
  if (!verified && place_.list_top_level(backup.id).contains(backup.id)) verified = place_.stream(backup.id, read_all);
  backup.verified = now;
  backup.health = backup_health::verified;
  if (verified) return;
  backup.set_damaged(text::valid_utf8(verified.error().message()));
  spdlog::warn("backup: damaged name={} error={:?}", backup.id, backup.problem);
}

void cluster_backups::record(const backup_entry& backup) const {
  // The earlier result must not remain if the destination is full.
  if (backup.is_damaged()) place_.remove(record_file(backup));
  auto encoded = policies::cluster::encode_verification(backup);
  place_.write(record_file(backup), encoded);
  update_summary(backup, std::move(encoded));
}

void cluster_backups::forget_verification(const backup_entry& backup) const { place_.remove(record_file(backup)); }

void cluster_backups::remove(const backup_entry& backup) const {
  forget_verification(backup);
  place_.remove(backup.id);
  update_summary(backup, "");
}

backup_series::backup_series(archive& place, const schedule_config& config, std::string lineage)
    : place_(place), config_(config), lineage_(std::move(lineage)), all_(place, config.cluster_id),
      history_(policies::cluster::backups_of(all_.list(config.node_name), lineage_)) {}

void backup_series::add_damage(const policies::cluster::unrecorded_damage& damage, api::time_point now) {
  const auto before = history_;
  damage.apply(history_, place_.location());
  for (std::size_t i = 0; i < history_.size(); ++i) {
    if (before[i].is_damaged() || !history_[i].is_damaged()) continue;
    history_[i].verified = now;
    try {
      all_.record(history_[i]);
    } catch (const std::runtime_error& error) {
      spdlog::warn("backup: damage_not_recorded name={} error={:?}", history_[i].id, std::string(error.what()));
    }
  }
}

void backup_series::expire(api::time_point now) {
  // Nothing is deleted until a backup that stays has been read again.
  for (auto each = history_.rbegin(); each != history_.rend(); ++each) {
    if (policies::cluster::expired_backups(history_, config_.retention).empty()) return;
    if (each->is_damaged()) continue;
    if (each->verified != now) all_.verify(*each, now);
    if (each->is_verified()) break;
    all_.record(*each);
  }
  // A backup that was never read may have the last copy of a key.
  for (auto& each : history_)
    if (!each.verified) all_.verify(each, now);
  const auto expired = policies::cluster::backups_to_delete(history_, lineage_, config_.retention);
  const auto newest = policies::cluster::newest_usable(history_);
  invariant(expired.empty() || !newest || newest->verified == now,
            "retention deletes cluster backups only after it has read the newest usable one");
  for (const auto& backup : expired) {
    all_.remove(backup);
    std::erase_if(history_, [&](const backup_entry& each) { return each.id == backup.id; });
  }
}

void backup_series::maintain(api::time_point now) {
  const backup_names names(config_.cluster_id);
  for (const auto& [name, size] : place_.list_top_level(names.prefix() + config_.node_name)) {
    const auto partial = name.ends_with(".part") ? names.parse(name.substr(0, name.rfind('.'))) : std::nullopt;
    if (partial && partial->source == config_.node_name && partial->lineage == lineage_) place_.remove(name);
  }
  if (const auto due = policies::cluster::next_to_verify(history_, config_.interval, now))
    all_.verify(history_[*due], now);
  expire(now);
  for (const auto& each : history_)
    if (each.verified == now) all_.record(each);
}

backup_entry backup_series::next(api::time_point taken) const {
  const backup_names names(config_.cluster_id);
  backup_list existing;
  for (const auto& file : place_.list_top_level(names.prefix()))
    if (auto backup = names.parse(file.first)) existing.push_back(std::move(*backup));
  return policies::cluster::next_cluster_backup(names, existing, config_.node_name, lineage_, taken);
}

void backup_series::add(backup_entry backup, api::time_point now) {
  const auto files = place_.list_top_level(backup.id);
  if (!files.contains(backup.id)) throw command_error(place_.location() + backup.id + " has disappeared");
  backup.bytes = static_cast<std::int64_t>(files.at(backup.id));
  if (backup.is_verified())
    backup.verified = now;
  else
    all_.verify(backup, now);
  if (backup.is_damaged()) throw command_error(fmt::format("verify {}: {}", backup.id, backup.problem));
  std::erase_if(history_, [&](const backup_entry& each) { return each.id == backup.id; });
  history_.push_back(backup);
  policies::cluster::sort_backups(history_);
  all_.record(backup);
  expire(now);
}

void backup_series::upload(remote_archive& bucket, const backup_series& local, bool is_new, api::time_point now) {
  std::exception_ptr failure;
  try {
    maintain(now);
  } catch (const std::runtime_error&) {
    failure = std::current_exception(); // Credentials that cannot delete can still upload.
  }
  if (const auto newest = policies::cluster::backup_to_upload(local.history(), history_, is_new)) {
    // The bucket has higher numbers if the directory was replaced after the clock had been ahead.
    auto copy = *newest;
    if (is_new) copy.sequence = std::max(copy.sequence, next(copy.taken).sequence);
    copy.id = backup_names(config_.cluster_id).name_of(copy);
    unwrap(bucket.copy(*config_.local, newest->id, copy.id));
    spdlog::info("backup: uploaded name={}", copy.id);
    renew_markers(bucket, config_.cluster_id);
    add(copy, now);
  }
  if (failure) std::rethrow_exception(failure);
}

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
  task<> leave_shared_lineage();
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
  policies::cluster::unrecorded_damage damage;
  std::optional<backup_series> local;
  backup_entry next;
  std::int64_t writer_revision = 0; ///< Set if this round takes a backup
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

task<> round_state::leave_shared_lineage() {
  const auto known = places();
  lineage = co_await known.leave_shared_lineage(*config.local, lineage.value());
  if (!config.open_remote) co_return;
  try {
    const auto bucket = co_await known.open_bucket(destination_use::read);
    lineage = co_await known.leave_shared_lineage(*bucket, lineage.value());
  } catch (const std::runtime_error& error) {
    // The local backup must not depend on the bucket, and the upload reports an outage.
    spdlog::info("backup: writer_unknown error={:?}", std::string_view(error.what()));
  }
}

/// Starts `writer` if a backup is due.
task<> round_state::begin() {
  const auto known = places();
  lineage = co_await known.lineage();
  const auto use = request.list_only ? destination_use::read : destination_use::write;
  co_await known.open_directory(use);
  if (!request.list_only) co_await leave_shared_lineage();
  auto& own = local.emplace(series(*config.local));
  if (request.list_only) co_return;
  damage = co_await known.unrecorded_damage();
  own.add_damage(damage, env->now());
  result.is_on_same_disk = config.host && !config.open_remote &&
                           config.host->survives("store", {}) == policies::cluster::survived_loss::nothing;
  if (const auto problem = env->clock_problem(); !problem.empty()) throw command_error(problem);
  try {
    own.maintain(env->now());
  } catch (const std::runtime_error& error) {
    result.failure = {"BackupFailed", error.what()}; // A file that cannot be deleted must not stop new backups.
  }
  if (!request.forced && !policies::cluster::is_backup_due(own.history(), config.interval, env->now())) co_return;
  next = own.next(env->now());
  writer_revision = co_await known.next_writer_revision();
  known.mark_writer(*config.local, lineage.value().id, writer_revision);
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
  const auto known = places();
  if (!config.open_remote) co_await known.remember_last_backup(*config.local, next, false);
}

task<> round_state::upload() {
  const auto known = places();
  const auto bucket = co_await known.open_bucket(destination_use::write);
  if (writer_revision > 0) known.mark_writer(*bucket, lineage.value().id, writer_revision);
  auto own = series(*bucket);
  own.add_damage(damage, env->now());
  result.uploaded = policies::cluster::last_success(own.history(), env->now());
  own.upload(*bucket, local.value(), !result.created.empty(), env->now());
  result.uploaded = policies::cluster::last_success(own.history(), env->now());
  const auto newest = policies::cluster::newest_usable(own.history());
  if (newest && !result.created.empty()) co_await known.remember_last_backup(*bucket, *newest, false);
}

task<> round_state::start() {
  result.is_on_same_disk = request.last.is_on_same_disk;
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
