#include "actors/backup/interface/destination.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/framework/health/problems/backup_lineage_shared.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

constexpr std::string_view destination_marker_text = "This file identifies a destination of Troupe's backups.\n";

constexpr const char* restored_claims_key = "/troupe/backup/restored";
constexpr const char* unrecorded_damage_key = "/troupe/backup/damage";

constexpr std::string_view last_backup_prefix = "/troupe/backup/last/";

std::string last_backup_key(const destinations& places, const api::object_key& claim) {
  if (claim.name.empty()) return "/troupe/backup/last-cluster/" + places.config.node_name;
  return std::string(last_backup_prefix) + claim.text();
}

bool leaves_identity_unchanged(destination_use use) {
  return use == destination_use::read || use == destination_use::restore;
}

std::string destination_key(const std::string& owner, const object_store& place) {
  return "/troupe/backup/destinations/" + owner + place.location();
}

task<store::client> connect_to_store(const destinations& places) {
  const auto timeout = places.config.session.timeout;
  const directory::client providers(places.core, places.host_directory, timeout);
  const auto member = co_await providers.find(roles::store_shard(0));
  co_return store::client(places.core, member, timeout);
}

std::string writer_key(const destinations& places) { return "/troupe/backup/writers/" + places.config.node_name; }

std::string writer_file(const destinations& places, std::string_view lineage) {
  return fmt::format("{}writers/{}{}", metadata_folder(places.config.cluster_id), places.config.node_name,
                     policies::cluster::lineage_suffix(lineage));
}

struct backup_record {
  std::string value{};
  std::int64_t revision = 0; ///< Zero if the key is missing
};

task<backup_record> find_backup_record(const destinations& places, std::string key) {
  storage::mvcc::range_request query;
  query.keys.key = std::move(key);
  try {
    const auto client = co_await connect_to_store(places);
    const auto found = co_await client.range(query);
    if (found->kvs.empty()) co_return backup_record();
    co_return backup_record{std::string(*found->kvs.front()->value), found->kvs.front()->mod_revision};
  } catch (const request_error& error) {
    throw command_error(fmt::format("the store has no quorum, or does not respond: {}", error.what()));
  }
}

/// Returns an empty string for a missing key.
task<std::string> read_backup_record(const destinations& places, std::string key) {
  auto found = co_await find_backup_record(places, std::move(key));
  co_return std::move(found.value);
}

task<> write_backup_record(const destinations& places, std::string key, std::string value) {
  storage::mvcc::put_request record;
  record.key = std::move(key);
  record.value = storage::mvcc::make_bytes(value);
  storage::mvcc::txn_request change;
  change.success.emplace_back(std::move(record));
  const auto client = co_await connect_to_store(places);
  co_await client.txn(change);
}

/// `owner` is empty for a bucket.
task<> check_identity(const destinations& places, object_store& place, std::string owner, destination_use use,
                      directory_kind kind) {
  if (use == destination_use::unchecked) co_return;
  const auto key = destination_key(owner, place), mounted_key = destination_key("*:", place);
  const auto remembered = co_await read_backup_record(places, key);
  if (remembered.empty() && kind == directory_kind::unmounted && use == destination_use::write)
    throw unknown_destination(
        fmt::format("{} is below a mount point in /etc/fstab that is not mounted; mount it, or run "
                    "'troupe backup init' to use the directory anyway",
                    place.location()));
  auto expected = remembered;
  // Another host has a file system mounted here, so this one has probably not mounted it yet.
  if (expected.empty() && kind == directory_kind::plain) expected = co_await read_backup_record(places, mounted_key);
  auto id = identify_destination(place, places.config.cluster_id, expected, use, places.env.random()());
  if (kind == directory_kind::disposable) id.clear();
  if (id == remembered || leaves_identity_unchanged(use)) co_return;
  if (kind == directory_kind::mounted) co_await write_backup_record(places, mounted_key, id);
  co_await write_backup_record(places, key, id);
  spdlog::info("backup: destination_initialized location={:?} id={}", place.location(), id);
}

} // namespace

std::string metadata_folder(std::string_view cluster_id) { return fmt::format(".troupe-{:.8}/", cluster_id); }

std::string identify_destination(object_store& place, std::string_view cluster_id, const std::string& remembered,
                                 destination_use use, std::uint64_t random) {
  // The ID is the marker's name, so hosts that initialize a destination at the same time do not overwrite each other.
  const auto folder = metadata_folder(cluster_id) + "markers/";
  const auto markers = place.list(folder);
  const bool is_known = !remembered.empty() && markers.contains(folder + remembered);
  if (!is_known && !remembered.empty() && use != destination_use::accept)
    throw unknown_destination(
        fmt::format("{} is not the destination of the earlier backups, because its marker {}{} is "
                    "missing; mount its disk or file server, or run 'troupe backup init' if you have "
                    "replaced it",
                    place.location(), folder, remembered));
  if (is_known || leaves_identity_unchanged(use)) return remembered;
  for (const auto& each : markers)
    if (auto id = each.first.substr(folder.size()); std::ranges::all_of(id, text::is_hex)) return id;
  auto id = fmt::format("{:016x}", random);
  place.write(folder + id, destination_marker_text);
  return id;
}

void renew_markers(object_store& place, std::string_view cluster_id) {
  for (const auto& each : place.list(metadata_folder(cluster_id) + "markers/"))
    place.write(each.first, destination_marker_text);
}

task<policies::cluster::backup_lineage> destinations::lineage() const {
  const auto encoded = co_await read_backup_record(*this, std::string(policies::cluster::backup_lineage_key));
  if (encoded.empty()) co_return policies::cluster::backup_lineage();
  co_return unwrap(policies::cluster::backup_lineage::decode(encoded));
}

task<std::int64_t> destinations::next_writer_revision() const {
  co_await write_backup_record(*this, writer_key(*this), "");
  const auto written = co_await find_backup_record(*this, writer_key(*this));
  co_return written.revision;
}

void destinations::mark_writer(object_store& place, std::string_view lineage_id, std::int64_t revision) const try {
  place.write(writer_file(*this, lineage_id), std::to_string(revision));
} catch (const destination_full& error) {
  // The caller's retention may free the space, and its backup otherwise reports the error.
  spdlog::info("backup: writer_not_marked error={:?}", std::string_view(error.what()));
}

task<policies::cluster::backup_lineage>
destinations::leave_shared_lineage(object_store& place, policies::cluster::backup_lineage current) const {
  // The destination is read first, because this host writes the store first.
  const auto marked = text::parse_integer<std::int64_t>(place.read(writer_file(*this, current.id), 0, 0).value_or(""));
  if (!marked) co_return current;
  const auto own = co_await find_backup_record(*this, writer_key(*this));
  if (*marked <= own.revision) co_return current;
  auto child = current.child(static_cast<std::uint32_t>(env.random()()), env.now());
  co_await write_backup_record(*this, std::string(policies::cluster::backup_lineage_key), child.encode());
  health::reporter(core.self())
      .record(health::backup_lineage_shared, "",
              fmt::format("another copy of node {} has written to {}, so this cluster leaves lineage {} for {}",
                          config.node_name, place.location(), current.id, child.id));
  co_return child;
}

task<std::shared_ptr<archive>> destinations::open_directory(destination_use use) const {
  if (!config.local) throw command_error("this host has no destination for backups");
  const auto kind = config.host ? config.host->kind_of_directory() : directory_kind::plain;
  co_await check_identity(*this, *config.local, config.node_name + ":", use, kind);
  co_return config.local;
}

task<std::shared_ptr<remote_archive>> destinations::open_bucket(destination_use use) const {
  bucket_options options{canceled};
  if (use != destination_use::read && use != destination_use::accept) options.retries.period = bucket_retry_period;
  options.retries.on_retry = [report = progress](const std::string& error) {
    spdlog::info("backup: request_retried error={:?}", error);
    if (report) report("waiting for the bucket: " + text::valid_utf8(error));
  };
  std::shared_ptr<remote_archive> bucket = unwrap(config.open_remote(std::move(options)));
  co_await check_identity(*this, *bucket, "", use, directory_kind::plain);
  co_return bucket;
}

task<std::shared_ptr<archive>> destinations::open_primary(destination_use use) const {
  if (config.open_remote) co_return co_await open_bucket(use);
  co_return co_await open_directory(use);
}

task<std::vector<std::shared_ptr<archive>>> destinations::open_all(destination_use use,
                                                                   std::vector<std::string>& errors) const {
  std::vector<task<std::shared_ptr<archive>>> steps;
  steps.push_back(open_directory(use));
  if (config.open_remote) steps.push_back(open_primary(use));
  std::vector<std::shared_ptr<archive>> opened;
  for (auto& each : steps) {
    try {
      auto step = std::move(each);
      auto place = co_await step;
      opened.push_back(std::move(place));
    } catch (const std::runtime_error& error) {
      errors.emplace_back(error.what());
    }
  }
  co_return opened;
}

task<std::vector<std::string>> destinations::separate_hosts() const {
  std::vector<std::string> names;
  if (config.open_remote) co_return names;
  storage::mvcc::range_request query;
  query.keys = storage::mvcc::key_range::prefix(policies::cluster::node_records_prefix);
  const auto client = co_await connect_to_store(*this);
  const auto records = co_await client.range(query);
  const auto folder = metadata_folder(config.cluster_id) + "markers/";
  const auto markers = config.local->list(folder);
  for (const auto& each : records->kvs) {
    const auto host = unwrap(policies::cluster::decode_node_record(*each->value));
    if (host.removed || host.name == config.node_name || !host.has(policies::cluster::component::apiserver)) continue;
    const auto id = co_await read_backup_record(*this, destination_key(host.name + ":", *config.local));
    if (!markers.contains(folder + id)) names.push_back(host.name);
  }
  co_return names;
}

task<> destinations::remember_last_backup(const object_store& place, const policies::cluster::backup_entry& backup,
                                          bool needs_hook) const {
  const policies::cluster::last_backup_record record{backup.sequence, api::format_time(backup.taken), place.location(),
                                                     needs_hook};
  return write_backup_record(*this, last_backup_key(*this, backup.claim), record.encode());
}

task<std::optional<policies::cluster::last_backup_record>> destinations::last_backup(api::object_key claim) const {
  const auto encoded = co_await read_backup_record(*this, last_backup_key(*this, claim));
  co_return policies::cluster::last_backup_record::decode(encoded);
}

task<std::vector<stored_last_backup>> destinations::last_backups() const {
  storage::mvcc::range_request query;
  query.keys = storage::mvcc::key_range::prefix(last_backup_prefix);
  query.limit = 1000;
  query.skip_count = true;
  const auto client = co_await connect_to_store(*this);
  std::vector<stored_last_backup> found;
  for (;;) {
    const auto page = co_await client.range(query);
    for (const auto& each : page->kvs) {
      auto name = std::string_view(each->key).substr(last_backup_prefix.size());
      const std::string ns(text::take_until(name, '/'));
      if (auto record = policies::cluster::last_backup_record::decode(*each->value))
        found.push_back({{ns, std::string(name)}, std::move(*record), each->mod_revision});
    }
    if (!next_page(query, *page)) co_return found;
  }
}

task<> destinations::forget_last_backup(stored_last_backup stored) const {
  const storage::mvcc::key_range key{last_backup_key(*this, stored.claim), {}};
  storage::mvcc::txn_request change;
  change.compares.push_back(
      {key, storage::mvcc::compare_target::mod_revision, storage::mvcc::compare_operator::equal, stored.revision, {}});
  change.success.emplace_back(storage::mvcc::delete_range_request{key});
  const auto client = co_await connect_to_store(*this);
  co_await client.txn(change);
}

task<policies::cluster::restored_claims> destinations::restored_claims() const {
  const auto encoded = co_await read_backup_record(*this, restored_claims_key);
  co_return policies::cluster::restored_claims::decode(encoded);
}

task<> destinations::add_restored_claim(std::string uid) const {
  auto claims = co_await restored_claims();
  claims.add(uid);
  co_await write_backup_record(*this, restored_claims_key, claims.encode());
}

task<policies::cluster::unrecorded_damage> destinations::unrecorded_damage() const {
  const auto encoded = co_await read_backup_record(*this, unrecorded_damage_key);
  co_return policies::cluster::unrecorded_damage::decode(encoded);
}

task<> destinations::set_unrecorded_damage(const policies::cluster::unrecorded_damage& damage) const {
  return write_backup_record(*this, unrecorded_damage_key, damage.encode());
}

} // namespace troupe::actors::backup
