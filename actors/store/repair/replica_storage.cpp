#include "actors/store/repair/replica_storage.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/store/member/replica_record.hpp"
#include "net/owned/directory.hpp"
#include "policies/store/interface/saved_state.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include "storage/raft/membership.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <map>
#include <spdlog/spdlog.h>

namespace troupe::actors::store {

namespace {

namespace engine = storage::engine;
namespace fs = std::filesystem;

constexpr auto durably = storage::files::durability::power_failure;

void require_success(const storage::files::result& outcome) {
  if (!outcome) throw std::runtime_error(outcome.error().message);
}

/// A file in the place of the directory is moved into it.
void ensure_directory(const fs::path& path) {
  const bool is_file = fs::is_regular_file(path);
  const auto aside = fs::path(path) += "-file";
  if (is_file) require_success(storage::files::move(path, aside, durably));
  require_success(storage::files::create_directories(path, 0700, durably));
  if (is_file) require_success(storage::files::move(aside, path / aside.filename(), durably));
}

/// The copies stay inside the replica's directory, because that may be a mount point.
void set_replica_aside(const fs::path& replica) {
  ensure_directory(replica);
  std::vector<std::string> names;
  for (const auto& entry : fs::directory_iterator(replica))
    if (auto name = entry.path().filename().string(); !engine::survives_repair(name)) names.push_back(std::move(name));
  if (names.empty()) return;
  const auto parent = replica / "damaged";
  ensure_directory(parent);
  std::set<std::uint64_t> copies;
  for (const auto& entry : fs::directory_iterator(parent))
    if (const auto n = text::parse_integer<std::uint64_t>(entry.path().filename().string())) copies.insert(*n);
  const auto number = copies.empty() ? 1 : *copies.rbegin() + 1;
  const auto target = parent / std::to_string(number);
  ensure_directory(target);
  // Without FORMAT the replica does not open, so a crash cannot leave a partial one in use.
  std::ranges::partition(names, [](const std::string& name) { return name == "FORMAT"; });
  for (const auto& name : names)
    require_success(storage::files::move(replica / name, target / name, durably));
  spdlog::warn("store: replica_set_aside path={}", target.string());
  copies.insert(number);
  for (const auto surplus : policies::cluster::surplus_copies(copies))
    if (const auto removed = net::owned::directory(parent).remove(std::to_string(surplus)); !removed)
      spdlog::error("store: damaged_copy_not_deleted error=\"{}\"", removed.error());
}

class replica_directory final : public replica_storage {
public:
  replica_directory(std::string first, std::uint32_t shard, std::function<void(shard_files&)> on_open)
      : first_(std::move(first)), path_(shard == 0 || first_.empty() ? first_ : fmt::format("{}-{}", first_, shard)),
        shard_(shard), on_open_(std::move(on_open)) {}

  result<std::shared_ptr<shard_files>> open(const store_config& config, bool create) override try {
    const std::lock_guard guard(mutex_);
    if (files_) return files_;
    const auto missing = path_.empty() ? "the replica was in memory" : missing_part_of_replica(path_);
    const auto action = policies::cluster::action_for({shard_ == 0 ? !create : has_existed(), missing.empty()});
    if (action == policies::cluster::replica_action::reject)
      return engine::failure(engine::error{engine::errc::missing, missing});
    if (action == policies::cluster::replica_action::create && !create) return nullptr;
    return open_files(config).map([this] { return files_; });
  } catch (const std::runtime_error& error) {
    return engine::failure(engine::error{engine::errc::io, error.what()});
  }

  bool close() override {
    const std::lock_guard guard(mutex_);
    if (files_.use_count() == 1) files_.reset();
    return !files_;
  }

  void release() override {
    const std::lock_guard guard(mutex_);
    files_.reset();
  }

  result<void> check() override try {
    const std::lock_guard guard(mutex_);
    const auto listed = list();
    if (!listed) return tl::unexpected(listed.error());
    if (listed->empty()) return {};
    const auto before = std::exchange(metadata_damage_, {});
    for (const auto& file : *listed) {
      const auto found = examine(file, engine::check_metadata);
      if (!found) metadata_damage_ = before;
      if (!found) return tl::unexpected(found.error());
      if (metadata_damage_.empty()) metadata_damage_ = *found;
    }
    files_->note_damage(metadata_damage_, before); // Files that were moved away may have returned.
    // A complete copy in the place of the open files would pass all checks at the next start.
    if (!files_->damage().empty() && files_->directory->is_replaced() && !is_marked_outdated(path_))
      mark_outdated(path_);
    return {};
  } catch (const std::runtime_error& error) {
    return engine::failure(engine::error{engine::errc::io, error.what()});
  }

  result<scrub_progress> scrub() override {
    constexpr std::uint64_t step_bytes = 4 << 20;
    const std::lock_guard guard(mutex_);
    if (unscrubbed_.empty()) {
      auto listed = list();
      if (!listed) return tl::unexpected(listed.error());
      unscrubbed_ = std::move(*listed);
    }
    std::uint64_t bytes = 0;
    for (; !unscrubbed_.empty() && bytes < step_bytes; unscrubbed_.pop_back()) {
      const auto found = examine(unscrubbed_.back(), engine::check_content);
      if (!found) return tl::unexpected(found.error());
      files_->note_damage(*found);
      bytes += unscrubbed_.back().bytes;
    }
    return scrub_progress{bytes, unscrubbed_.empty()};
  }

  result<void> replace(const store_config& config, policies::cluster::replica_identity identity) override try {
    const std::lock_guard guard(mutex_);
    if (!path_.empty()) {
      set_replica_aside(path_);
      if (auto ok = save_identity(path_, identity); !ok) return ok;
    }
    auto joining = config;
    joining.join = true;
    return open_files(std::move(joining)).map([&] { files_->identity = identity; });
  } catch (const std::runtime_error& error) {
    return engine::failure(engine::error{engine::errc::io, error.what()});
  }

  result<void> reset_identity() override {
    const std::lock_guard guard(mutex_);
    if (files_) files_->identity = {};
    return path_.empty() ? result<void>() : save_identity(path_, {});
  }

private:
  [[nodiscard]] bool is_recorded() const { return fs::exists(fmt::format("{}/shards/{}", first_, shard_)); }

  [[nodiscard]] bool has_existed() const {
    return !path_.empty() && (is_recorded() || fs::exists(path_ + "/FORMAT") || fs::exists(path_ + "/MEMBER"));
  }

  result<void> open_files(store_config config) {
    config.path = path_;
    config.shard = shard_;
    auto opened = open_shard(config);
    if (!opened) return tl::unexpected(opened.error());
    // While shard 0 is lost there is no place for the record. The other members then know of this replica.
    if (shard_ != 0 && !path_.empty() && !is_recorded() && fs::exists(first_ + "/FORMAT")) {
      ensure_directory(first_ + "/shards");
      record_replicas(first_, {shard_});
    }
    files_ = std::move(*opened);
    unscrubbed_.clear();
    if (on_open_) on_open_(*files_);
    return {};
  }

  [[nodiscard]] result<std::vector<engine::live_file>> list() const {
    if (!files_) return {};
    return files_->live_files();
  }

  /// The member deletes and replaces files as it works. A failure therefore counts only if it repeats, and if the file
  /// is still in use after each attempt. Returns the damage, or an empty string.
  result<std::string> examine(engine::live_file file, result<void> (*verify)(const engine::live_file&)) {
    constexpr int attempts = 3;
    result<void> outcome;
    for (int attempt = 0; attempt < attempts; ++attempt) {
      outcome = verify(file);
      if (outcome) return {};
      const auto listed = list();
      if (!listed) return tl::unexpected(listed.error());
      const auto current = std::ranges::find(*listed, file.path, &engine::live_file::path);
      if (current == listed->end()) return {};
      file = *current;
    }
    if (outcome.error().code == engine::errc::io) return tl::unexpected(outcome.error());
    return outcome.error().detail;
  }

  const std::string first_, path_; ///< The directories of shard 0 and of this shard
  const std::uint32_t shard_;
  const std::function<void(shard_files&)> on_open_;
  std::mutex mutex_; ///< The worker of a restarted actor may overlap with its predecessor.
  std::shared_ptr<shard_files> files_;
  std::vector<engine::live_file> unscrubbed_; ///< The rest of the current pass
  std::string metadata_damage_;               ///< What the last check has found
};

struct directory_table {
  std::mutex mutex;
  std::map<std::uint32_t, std::shared_ptr<replica_storage>> by_shard;
};

} // namespace

replica_storages replica_directories(std::string path, std::function<void(shard_files&)> on_open) {
  return [first = std::move(path), hook = std::move(on_open),
          table = std::make_shared<directory_table>()](std::uint32_t shard) {
    const std::lock_guard guard(table->mutex);
    auto& found = table->by_shard[shard];
    if (!found) found = std::make_shared<replica_directory>(first, shard, hook);
    return found;
  };
}

bool is_repairable(const engine::error& error) {
  return error.code != engine::errc::no_space && error.code != engine::errc::locked &&
         error.code != engine::errc::newer_format;
}

namespace {

namespace raft = storage::raft;

engine::result<void> open_replica(replica_storage& disk, const store_config& config, const storage_request& request,
                                  storage_response& out) {
  const auto opened = disk.open(config, request.kind == storage_request::action::create);
  if (!opened) return tl::unexpected(opened.error());
  out.files = *opened;
  if (!out.files || (!request.read_members && out.files->identity.member == 0)) return {};
  const auto identity = out.files->identity;
  const auto members = storage::log::newest_members(*out.files->log);
  if (!members) return tl::unexpected(members.error());
  const auto last = out.files->log->last_index().value;
  if (last == 0 || last < identity.admitted) return {};
  out.sole_voter = members->voters.size() == 1 && !members->joint() &&
                   policies::cluster::node_of(members->voters.front().value) == config.self;
  // An older release ignores the identity, and may have run these files under the node's ID.
  if (identity.member != 0 && !raft::is_member(*members, {identity.member}) && raft::is_member(*members, {config.self}))
    return disk.reset_identity();
  return {};
}

/// The first pass may have begun before the damage, so it takes two.
engine::result<void> scrub_everything(replica_storage& disk) {
  for (int passes = 0; passes < 2;) {
    const auto step = disk.scrub();
    if (!step) return tl::unexpected(step.error());
    if (step->finished) ++passes;
  }
  return {};
}

engine::result<void> run_storage_request(replica_storage& disk, const store_config& config,
                                         const storage_request& request, storage_response& out) {
  using action = storage_request::action;
  switch (request.kind) {
  case action::open:
  case action::create:
    return open_replica(disk, config, request, out);
  case action::check:
    return disk.check();
  case action::scrub:
    return disk.check().and_then([&] { return disk.scrub(); }).map([&](scrub_progress step) { out.progress = step; });
  case action::scrub_all:
    return disk.check().and_then([&] { return scrub_everything(disk); });
  case action::close:
    if (disk.close()) return {};
    return engine::failure(engine::error{engine::errc::locked, "a backup or snapshot still reads the files"});
  case action::replace:
    return disk.replace(config, request.identity);
  case action::reset_identity:
    return disk.reset_identity();
  }
  return {};
}

} // namespace

storage_worker_actor::behavior_type storage_worker(stateful<storage_worker_state, storage_worker_actor::base>* self,
                                                   const std::shared_ptr<replica_storage>& disk,
                                                   const store_config& config) {
  self->set_exit_handler([self, disk, shard = config.shard](caf::exit_msg& exit) {
    if (shard != 0) disk->release(); // Shard 0 stays open as long as the process runs.
    self->quit(std::move(exit.reason));
  });
  tell_state(self, [shard = config.shard] { return api::json::object{{"shard", shard}}; });
  return {[disk, config](run_atom, const storage_request& request) {
    storage_response out;
    if (const auto ok = run_storage_request(*disk, config, request, out); !ok) out = {.error = ok.error()};
    return out;
  }};
}

} // namespace troupe::actors::store
