#include "actors/store/member/replica_record.hpp"
#include "net/owned/directory.hpp"
#include "policies/text/strings.hpp"
#include "storage/engine/checksum.hpp"
#include "storage/engine/directory.hpp"
#include <cerrno>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iomanip>
#include <sstream>

namespace troupe::actors::store {

namespace {

constexpr const char* outdated_mark = "/OUTDATED";

std::string absence_of(const std::string& path) {
  std::error_code error;
  const bool empty = std::filesystem::is_empty(path, error);
  if (error == std::errc::no_such_file_or_directory) return path + " is missing";
  if (error) return fmt::format("{} cannot be read: {}", path, error.message());
  return empty ? path + " is empty" : "";
}

void sync_names_in(const std::string& directory) {
  if (const auto synced = storage::engine::sync_directory(directory); !synced)
    throw std::runtime_error(synced.error().text());
}

std::string identity_line(policies::cluster::replica_identity identity) {
  const auto body = fmt::format("{} {}", identity.member, identity.admitted);
  return fmt::format("{} {:08x}\n", body, storage::engine::crc32c(body));
}

} // namespace

std::string missing_part_of_replica(const std::string& path) {
  for (const auto& part : {path, path + "/FORMAT"})
    if (auto missing = absence_of(part); !missing.empty()) return missing;
  if (is_marked_outdated(path))
    return path + " lacks writes that this node has acknowledged; it is an old copy, or its disk has lost data";
  // Layout 1 has a log database in place of the journal.
  if (!absence_of(path + "/log").empty())
    if (auto missing = absence_of(path + "/journal"); !missing.empty()) return missing;
  // A crash can interrupt the two renames that install a snapshot.
  if (absence_of(path + "/state.old").empty()) return {};
  if (auto missing = absence_of(path + "/state"); !missing.empty()) return missing;
  if (auto missing = absence_of(path + "/state/CURRENT"); !missing.empty()) return missing;
  std::string manifest;
  std::ifstream(path + "/state/CURRENT") >> std::setw(64) >> manifest;
  return manifest.starts_with("MANIFEST-") ? absence_of(path + "/state/" + manifest) : "";
}

void mark_outdated(const std::string& path) {
  if (!std::ofstream(path + outdated_mark))
    throw std::system_error(errno, std::generic_category(), "cannot create " + path + outdated_mark);
  sync_names_in(path);
}

bool is_marked_outdated(const std::string& path) { return std::filesystem::exists(path + outdated_mark); }

void clear_outdated_mark(const std::string& path) {
  if (is_marked_outdated(path) && std::filesystem::remove(path + outdated_mark)) sync_names_in(path);
}

std::optional<std::set<std::uint32_t>> recorded_replicas(const std::string& store) {
  if (!std::filesystem::exists(store + "/shards")) return std::nullopt;
  std::set<std::uint32_t> shards;
  for (const auto& entry : std::filesystem::directory_iterator(store + "/shards"))
    if (const auto shard = text::parse_integer<std::uint32_t>(entry.path().filename().string())) shards.insert(*shard);
  return shards;
}

void record_replicas(const std::string& store, const std::set<std::uint32_t>& shards) {
  // The replicas' directories must reach the disk before their record does.
  if (!shards.empty()) sync_names_in(std::filesystem::absolute(store).parent_path());
  if (std::filesystem::create_directory(store + "/shards")) sync_names_in(store);
  for (const auto shard : shards)
    if (const auto file = fmt::format("{}/shards/{}", store, shard); !std::ofstream(file))
      throw std::system_error(errno, std::generic_category(), "cannot create " + file);
  if (!shards.empty()) sync_names_in(store + "/shards");
}

storage::engine::result<policies::cluster::replica_identity> load_identity(const std::string& path) {
  policies::cluster::replica_identity identity;
  std::ifstream in(path + "/MEMBER");
  if (!in && errno == ENOENT) return identity;
  std::string line(64, '\0');
  line.resize(static_cast<std::size_t>(in.read(line.data(), std::ssize(line)).gcount()));
  std::istringstream(line) >> identity.member >> identity.admitted;
  if (line == identity_line(identity)) return identity;
  return tl::unexpected(storage::engine::error{storage::engine::errc::damaged, path + "/MEMBER cannot be read"});
}

storage::engine::result<void> save_identity(const std::string& path, policies::cluster::replica_identity identity) {
  if (identity.member != 0)
    return storage::engine::to_result(
        storage::files::replace(path + "/MEMBER", identity_line(identity), storage::files::durability::power_failure));
  if (const auto removed = net::owned::directory(path).remove("MEMBER"); !removed)
    return tl::unexpected(storage::engine::error{storage::engine::errc::io, removed.error().message()});
  return storage::engine::sync_directory(path);
}

storage::engine::live_file identity_file(const std::string& path, policies::cluster::replica_identity identity) {
  const auto line = identity_line(identity);
  return {.path = path + "/MEMBER", .bytes = line.size(), .checksum = storage::engine::crc32c(line)};
}

} // namespace troupe::actors::store
