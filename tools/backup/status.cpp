#include "policies/cluster/interface/join_identity.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "tools/backup/backup_file.hpp"
#include "tools/backup/snapshot.hpp"
#include "tools/troupe/master.hpp"
#include <fmt/chrono.h>
#include <fmt/ostream.h>

namespace troupe::tools::backup {

namespace {

namespace json = api::json;

/// The first members are those that etcdctl shows, for a store alone what it shows.
json::object describe(const storage::backup::summary& f, const policies::joining::cluster_identity* cluster) {
  json::array shards;
  for (auto& s : f.shards)
    shards.push_back(json::object{{"id", s.which.id},
                                  {"revision", s.which.revision},
                                  {"keys", s.keys},
                                  {"leases", s.leases},
                                  {"bytes", s.bytes},
                                  {"hash", s.hash}});
  json::object out{{"hash", f.hash},
                   {"revision", f.shards.empty() ? 0 : f.shards.front().which.revision},
                   {"totalKey", f.keys},
                   {"totalSize", f.file_bytes},
                   {"leases", f.leases},
                   {"taken", when(f.head.taken_seconds)},
                   {"sha256", f.sha256},
                   {"shards", std::move(shards)}};
  if (cluster)
    out["cluster"] = json::object{{"id", cluster->settings.id}, {"program", cluster->program},
                                  {"keys", cluster->has_keys()}};
  return out;
}

std::string table(const storage::backup::summary& f, const policies::joining::cluster_identity* cluster) {
  std::vector<std::vector<std::string>> rows{{"SHARD", "REVISION", "KEYS", "LEASES", "SIZE", "HASH"}};
  for (auto& s : f.shards)
    rows.push_back({std::to_string(s.which.id), std::to_string(s.which.revision), std::to_string(s.keys),
                    std::to_string(s.leases), std::to_string(s.bytes), fmt::format("{:08x}", s.hash)});
  auto what = cluster ? fmt::format("Cluster {}, {} its keys", cluster->settings.id,
                                    cluster->has_keys() ? "with" : "without")
                      : std::string("Standalone store");
  return fmt::format("{}, taken {}, {} bytes\n\n{}", what, when(f.head.taken_seconds), f.file_bytes,
                     policies::inspection::rendered(rows));
}

} // namespace

std::string when(std::int64_t seconds) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(static_cast<std::time_t>(seconds)));
}

int fail(std::ostream& err, const std::string& why) {
  fmt::print(err, "error: {}\n", why);
  return 1;
}

int show_snapshot(const snapshot_settings& s, std::ostream& out, std::ostream& err) {
  auto found = verify(s.file);
  if (!found) return fail(err, found.error().message());
  auto& about = found->head.about;
  auto cluster = about.empty() ? policies::joining::cluster_identity{} :
                                 policies::joining::decode_cluster_identity(about);
  if (!cluster) return fail(err, fmt::format("{}: {}", s.file, cluster.error()));
  auto* known = about.empty() ? nullptr : &*cluster;
  fmt::print(out, "{}", s.format == "table" ? table(*found, known) : document_text(describe(*found, known), s.format));
  return 0;
}

} // namespace troupe::tools::backup
