#include "actors/process/store_drill.hpp"
#include "actors/cluster/lifecycle/key_files.hpp"
#include "actors/process/restored_store.hpp"
#include "actors/store/member/shard_files.hpp"
#include "net/owned/directory.hpp"
#include "net/process/fd.hpp"
#include "policies/api/json.hpp"
#include "policies/backup/interface/backup_history.hpp"
#include "policies/cluster/interface/join_identity.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/base64.hpp"
#include "storage/backup/writer.hpp"
#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/file.h>

namespace troupe::actors::cluster {

namespace {

constexpr std::size_t drill_buffer_bytes = 2 << 20;

template <class T> T unwrap_backup_read(storage::backup::result<T> outcome) {
  if (outcome) return std::move(*outcome);
  const auto code = outcome.error().code;
  if (code == storage::backup::errc::io || code == storage::backup::errc::newer_format)
    throw command_error(outcome.error().text());
  throw unrestorable_backup(outcome.error().text());
}

/// Checks the values that a restored cluster needs to start.
class drill_content_check {
public:
  explicit drill_content_check(const storage::backup::header& head) try {
    if (head.about.empty()) throw command_error("it is a backup of a standalone store");
    const auto identity = unwrap(policies::joining::decode_cluster_identity(head.about));
    if (!identity.has_keys()) throw command_error("it was saved without the cluster's keys");
    unwrap(net::certificates::inspect(identity.authority));
    unwrap(net::certificates::key::from_pem(identity.service_account_key));
    cipher_ = cipher_of(key_files{identity.authority, identity.authority_key, identity.service_account_key});
  } catch (const command_error& error) {
    throw unrestorable_backup(fmt::format("cannot read the cluster's identity from the backup: {}", error.what()));
  }

  void add(const std::string& key, const std::string& stored) try {
    ++found_.keys;
    if (key.starts_with(policies::cluster::node_records_prefix)) unwrap(policies::cluster::decode_node_record(stored));
    if (key == policies::cluster::shard_map_key) unwrap(policies::cluster::decode_shard_map(stored));
    if (key == policies::cluster::backup_lineage_key) unwrap(policies::cluster::backup_lineage::decode(stored));
    const auto plain = storage::encryption::key_of(stored).empty() ? stored : unwrap(cipher_->open(key, stored));
    if (key != policies::cluster::volume_key_record) return;
    const auto secret = api::parse_or_empty(plain);
    found_.volume_key = text::decode_base64(api::string_at(secret, {"data", "key"})).value_or("");
  } catch (const command_error& error) {
    throw unrestorable_backup(fmt::format("cannot read {} from the backup: {}", key, error.what()));
  }

  [[nodiscard]] const drilled_store& found() const { return found_; }

private:
  storage::encryption::cipher_ptr cipher_;
  drilled_store found_;
};

/// Reserves the drill directory. An actor cannot do that, because the thread of a canceled drill outlives its actor.
class drill_directory_lock {
public:
  explicit drill_directory_lock(const std::string& data_dir)
      : parent_(::open(data_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
    if (parent_ && ::flock(parent_.number(), LOCK_EX | LOCK_NB) == 0) return;
    if (errno != EWOULDBLOCK) throw std::system_error(errno, std::generic_category(), "lock " + data_dir);
    throw command_error("another restore drill is running on this node; try again when it has finished");
  }
  drill_directory_lock(const drill_directory_lock&) = delete;
  drill_directory_lock& operator=(const drill_directory_lock&) = delete;
  /// A child process may have inherited the descriptor, so closing it is not enough.
  ~drill_directory_lock() { ::flock(parent_.number(), LOCK_UN); }

private:
  net::process::fd parent_;
};

/// The temporary store of one shard. Only one exists at a time, which limits the use of memory and disk space.
class drilled_shard {
public:
  drilled_shard(std::string data_dir, std::uintmax_t free_bytes_min)
      : data_dir_(std::move(data_dir)), path_(fmt::format("{}/{}", data_dir_, drill_directory_name)),
        free_bytes_min_(free_bytes_min) {}
  drilled_shard(const drilled_shard&) = delete;
  drilled_shard& operator=(const drilled_shard&) = delete;
  ~drilled_shard() { remove_drill_directory(data_dir_); }

  /// Restores the shard that starts with `first`, and returns the start of the next one, if any.
  std::optional<storage::backup::entry> restore(storage::backup::entry first, storage::backup::reader& from) const {
    check_space(0);
    unwrap(net::owned::make_directories(path_, 0700));
    const auto target = unwrap(restored_store::create(path_ + "/store", {}, drill_buffer_bytes));
    unwrap(target->add(std::move(first)));
    std::uintmax_t written = 0, checked = 0;
    for (;;) {
      auto next = unwrap_backup_read(from.next());
      if (!next || std::holds_alternative<storage::backup::shard>(*next)) {
        unwrap(target->complete());
        return next;
      }
      constexpr std::size_t entry_overhead = 64;
      const auto* kv = std::get_if<storage::mvcc::key_value>(&*next);
      written += entry_overhead + (kv != nullptr ? kv->key.size() + kv->value->size() : 0);
      if (written - checked >= drill_buffer_bytes) {
        check_space(written);
        checked = written;
      }
      unwrap(target->add(std::move(*next)));
    }
  }

  void read_back(drill_content_check& content) const {
    constexpr std::uint64_t page_keys = 1024;
    store::store_config config;
    config.path = path_ + "/store";
    config.write_buffer_bytes = config.cache_bytes = config.recent_bytes = drill_buffer_bytes;
    config.shares_memory = false; // Sharing would shrink the buffers of the live shards.
    const auto files = unwrap(store::open_shard(config));
    const storage::backup::source state{{0, files->state->current()}, unwrap(files->state->snapshot())};
    const auto check_key = [&](const storage::mvcc::key_value& kv) {
      content.add(kv.key, *kv.value);
      return content.found().keys % page_keys != 0;
    };
    std::string position;
    for (bool is_last_page = false; !is_last_page;)
      is_last_page = unwrap(storage::backup::read_keys(state, position, check_key));
  }

private:
  /// Leaves room for the journal, the unflushed buffers and one compaction.
  void check_space(std::uintmax_t written) const {
    constexpr std::uintmax_t pending_bytes = 32 << 20, compaction_bytes_max = 128 << 20;
    const auto needed = pending_bytes + std::min(written, compaction_bytes_max);
    const auto available = std::filesystem::space(data_dir_).available;
    if (available >= needed && available - needed >= free_bytes_min_) return;
    throw command_error(fmt::format("not enough disk space for the restore drill: {} has {} MiB free, the drill needs "
                                    "at least {} MiB, and {} MiB must stay free; free some space and try again",
                                    data_dir_, available >> 20, needed >> 20, free_bytes_min_ >> 20));
  }

  std::string data_dir_, path_;
  std::uintmax_t free_bytes_min_;
};

} // namespace

drilled_store drill_store(storage::backup::reader::source from, const std::string& data_dir,
                          std::uintmax_t free_bytes_min) try {
  const drill_directory_lock lock(data_dir);
  unwrap(net::owned::directory(data_dir).remove(drill_directory_name));

  storage::backup::reader input(std::move(from));
  drill_content_check content(unwrap_backup_read(input.open()));
  auto next = unwrap_backup_read(input.next());
  if (!next) throw unrestorable_backup("the backup contains no shards");
  while (next) {
    const drilled_shard shard(data_dir, free_bytes_min);
    next = shard.restore(*next, input);
    shard.read_back(content);
  }
  if (content.found().keys != input.found().keys)
    throw unrestorable_backup(
        fmt::format("the restored store has {} keys, but the backup has {}", content.found().keys, input.found().keys));
  return content.found();
} catch (const std::system_error& error) {
  throw command_error(fmt::format("cannot run the restore drill: {}", error.what()));
}

void remove_drill_directory(const std::string& data_dir) {
  if (const auto removed = net::owned::directory(data_dir).remove(drill_directory_name); !removed)
    spdlog::warn("troupe: drill_directory_not_removed error=\"{}\"", removed.error());
}

} // namespace troupe::actors::cluster
