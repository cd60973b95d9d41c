#include "actors/process/data_dir_lock.hpp"
#include "net/certificates/files.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/process/stopped_store.hpp"
#include "actors/process/version.hpp"
#include "net/etcd/client.hpp"
#include "policies/text/error.hpp"
#include "tools/backup/backup_file.hpp"
#include "tools/backup/snapshot.hpp"
#include "tools/bench/progress.hpp"
#include "tools/store/pem.hpp"
#include "tools/troupe/master.hpp"
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <mutex>
#include <optional>

namespace troupe::tools::backup {

using actors::cluster::load_instance, actors::cluster::open_stopped, actors::cluster::program_version,
    actors::cluster::running_in;

namespace {

namespace fs = std::filesystem;
namespace joining = policies::joining;
using net::etcd::piece_sink;

/// What the connection's thread tells the one that waits.
struct progress_of {
  std::mutex mutex;
  std::condition_variable changed;
  std::uint64_t pieces = 0;
  std::optional<std::string> end; ///< empty: in order

  void ended(std::string why) {
    std::lock_guard lock(mutex);
    if (!end) end = std::move(why);
    changed.notify_one();
  }
};

std::string in_words(const api_error& why) {
  constexpr int wrong_method = 405; // Of a path that it does not know.
  if (why.code == 0) return "the backup was interrupted: " + why.message;
  if (why.code == wrong_method) return "this cluster runs a version of troupe that does not support online backups";
  return why.message;
}

error_or<> wait_for_download(progress_of& p) {
  constexpr auto poll_interval = std::chrono::milliseconds(200);
  constexpr auto idle_timeout = std::chrono::seconds(60);
  std::unique_lock lock(p.mutex);
  auto seen = p.pieces;
  auto since = std::chrono::steady_clock::now();
  while (!p.end) {
    p.changed.wait_for(lock, poll_interval);
    if (bench::interrupted()) return failure("interrupted");
    auto now = std::chrono::steady_clock::now();
    if (std::exchange(seen, p.pieces) != p.pieces) since = now;
    if (!p.end && now - since > idle_timeout)
      return failure(fmt::format("the backup was interrupted: no data arrived for {} s", idle_timeout.count()));
  }
  if (p.end->empty()) return {};
  return failure(*p.end);
}

/// `sink` runs on the connection's thread. It slows the node down, and is never called after this function returns.
error_or<> from_running(const snapshot_settings& s, const piece_sink& sink) {
  auto cluster = connect_cluster({s.kubeconfig, s.context, s.data_dir});
  progress_of p;
  bool failed = false; // The connection's thread alone knows it.
  auto take = [&](std::string_view bytes) {
    if (failed) return;
    auto ok = sink(bytes);
    failed = !ok;
    if (failed) return p.ended(ok.error().message());
    std::lock_guard lock(p.mutex);
    ++p.pieces;
  };
  auto cancel = cluster->stream(
    fmt::format("/troupe/v1/store/snapshot{}", s.keys ? "" : "?keys=false"), take,
    [&](std::optional<api_error> why) { p.ended(why ? in_words(*why) : std::string()); });
  auto done = wait_for_download(p);
  cancel();
  cluster.reset(); // Ends its thread: nobody calls back any more.
  return done;
}

error_or<> from_endpoint(const snapshot_settings& s, const piece_sink& sink) {
  net::etcd::client_config c{s.endpoint, {}};
  if (!s.ca.empty())
    c.tls = unwrap(store::read_client_tls(s.ca, s.certificate, s.key));
  else if (!s.certificate.empty() || !s.key.empty())
    return failure("TLS requires --cacert, and also --cert with --key if the server asks for a client certificate");
  return net::etcd::fetch_snapshot(c, sink);
}

/// Reads the cluster's identity from the data directory of a stopped node.
joining::cluster_identity identity_in(const actors::cluster::cluster_config& config, bool keys) {
  joining::cluster_identity out{settings_of(config), program_version(), {}, {}, {}};
  const auto directory = fs::path(config.data_dir) / "pki";
  out.authority = unwrap(net::certificates::load(directory / "ca.crt"));
  if (keys && !config.components().has(actors::cluster::component::apiserver) && !fs::exists(directory / "ca.key"))
    throw command_error(fmt::format("{} has no API server, so it does not have the cluster's keys: save with "
                                    "--without-keys, and keep a copy of an API server host's pki directory",
                                    config.node_name));
  if (keys) {
    out.authority_key = unwrap(net::certificates::load(directory / "ca.key"));
    out.service_account_key = unwrap(net::certificates::load(directory / "sa.key"));
  }
  return out;
}

error_or<> from_stopped(const snapshot_settings& s, std::int64_t now_seconds, const piece_sink& sink) {
  storage::backup::header head{now_seconds, {}};
  std::optional<joining::cluster_identity> identity;
  auto path = s.data_dir;
  std::uint64_t own = 1;
  if (fs::exists(fs::path(path) / "cluster.json")) {
    const auto config = unwrap(load_instance(path));
    if (!config.components().has(actors::cluster::component::store))
      return failure(fmt::format("{} does not run the store: start the cluster, or save on a host that runs the store",
                                 config.node_name));
    own = config.node_id;
    identity = identity_in(config, s.keys);
    path += "/store";
  }
  auto found = unwrap(open_stopped(path, own));
  if (identity) {
    identity->omitted_shards = found.volatile_shards;
    head.about = joining::encode(*identity);
  }
  if (!identity && found.shards.size() > 1)
    return failure(path + " is part of a cluster: pass the cluster's data directory");
  storage::backup::exporter out(head, std::move(found.shards));
  for (;;) {
    auto piece = out.next();
    if (!piece) return failure(fmt::format("cannot read {}: {}", path, piece.error().text()));
    if (!*piece) return {};
    if (auto ok = sink(**piece); !ok) return ok;
  }
}

/// From wherever the settings say: an endpoint, a directory that nobody uses, or a cluster that runs.
error_or<> fetch(const snapshot_settings& s, std::int64_t now_seconds, const piece_sink& sink) {
  if (!s.endpoint.empty()) return from_endpoint(s, sink);
  bool stopped = !s.data_dir.empty() && s.kubeconfig.empty() &&
                 !(fs::exists(fs::path(s.data_dir) / "cluster.json") && running_in(s.data_dir));
  if (stopped) return from_stopped(s, now_seconds, sink);
  return from_running(s, sink);
}

} // namespace

int save_snapshot(const snapshot_settings& s, std::int64_t now_seconds, std::ostream& out, std::ostream& err) try {
  if (!s.endpoint.empty() && !(s.data_dir.empty() && s.kubeconfig.empty()))
    return fail(err, "--endpoint cannot be combined with --data-dir or --kubeconfig");
  auto file = unwrap(whole_file::create(s.file));
  bench::progress line;
  std::uint64_t written = 0;
  unwrap(fetch(s, now_seconds, [&](std::string_view piece) -> error_or<> {
    if (bench::interrupted()) return failure("interrupted");
    written += piece.size();
    line.say(fmt::format("{:.1f} MiB saved", static_cast<double>(written) / (1 << 20)));
    return file.write(piece);
  }));
  unwrap(file.sync());
  line.clear();
  const auto saved = unwrap(verify(file.part()));
  unwrap(file.publish());
  std::string revisions;
  for (auto& each : saved.shards)
    revisions += fmt::format("{}{}", revisions.empty() ? "" : ", ", each.which.revision);
  fmt::print(out, "Snapshot saved at {}: revision {}, {} keys, {} bytes\n", s.file, revisions, saved.keys,
             saved.file_bytes);
  if (const auto identity = joining::decode_cluster_identity(saved.head.about))
    for (const auto shard : identity->omitted_shards)
      fmt::print(err, "Warning: the snapshot omits shard {}, which was unavailable and is volatile or has only Events. "
                      "'troupe store shards' shows its types.\n", shard);
  return 0;
} catch (const command_error& error) {
  return fail(err, error.what());
}

} // namespace troupe::tools::backup
