#include "net/certificates/files.hpp"
#include "net/etcd/client.hpp"
#include "tools/backup/backup_file.hpp"
#include "tools/backup/running_cluster.hpp"
#include "tools/backup/snapshot.hpp"
#include "tools/backup/stopped_store.hpp"
#include "tools/bench/interrupt.hpp"
#include "tools/bench/progress.hpp"
#include "tools/store/pem.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/pki.hpp"
#include "tools/troupe/version.hpp"
#include <filesystem>
#include <fmt/ostream.h>

namespace troupe::tools::backup {

namespace {

namespace fs = std::filesystem;
namespace joining = policies::joining;
using failure = tl::unexpected<std::string>;
using net::etcd::piece_sink;

tl::expected<void, std::string> from_endpoint(const snapshot_settings& s, const piece_sink& sink) {
  net::etcd::client_config c{s.endpoint, {}};
  if (!s.ca.empty()) {
    auto tls = store::read_client_tls(s.ca, s.certificate, s.key);
    if (!tls) return tl::unexpected(tls.error());
    c.tls = std::move(*tls);
  } else if (!s.certificate.empty() || !s.key.empty()) {
    return failure("TLS requires --cacert, and also --cert with --key if the server asks for a client certificate");
  }
  return net::etcd::fetch_snapshot(c, sink);
}

/// What a node that does not run says of its cluster.
tl::expected<std::string, std::string> identity_in(const std::string& data_dir, bool keys) {
  auto config = load_instance(data_dir);
  if (!config) return tl::unexpected(config.error());
  joining::cluster_identity out{settings_of(*config), program_version(), {}, {}, {}};
  auto folder = fs::path(data_dir) / "pki";
  struct {
    const char* name;
    std::string& to;
  } wanted[] = {{"ca.crt", out.authority}, {"ca.key", out.authority_key}, {"sa.key", out.service_account_key}};
  for (auto& [name, to] : wanted) {
    if (!keys && &to != &out.authority) continue;
    auto text = net::certificates::load(folder / name);
    if (!text) return failure(text.error().message);
    to = std::move(*text);
  }
  return joining::encode(out);
}

tl::expected<void, std::string> from_stopped(const snapshot_settings& s, std::int64_t now_seconds,
                                             const piece_sink& sink) {
  storage::backup::header head{now_seconds, {}};
  auto path = s.data_dir;
  std::uint64_t own = 1;
  if (fs::exists(fs::path(path) / "cluster.json")) {
    auto config = load_instance(path);
    if (!config) return tl::unexpected(config.error());
    own = config->node_id;
    auto identity = identity_in(path, s.keys);
    if (!identity) return tl::unexpected(identity.error());
    head.about = std::move(*identity);
    path += "/store";
  }
  auto found = open_stopped(path, own);
  if (!found) return tl::unexpected(found.error());
  if (head.about.empty() && found->shards.size() > 1)
    return failure(path + " is part of a cluster: pass the cluster's data directory");
  storage::backup::exporter out(head, std::move(found->shards));
  for (;;) {
    auto piece = out.next();
    if (!piece) return failure(fmt::format("cannot read {}: {}", path, piece.error().text()));
    if (!*piece) return {};
    if (auto ok = sink(**piece); !ok) return ok;
  }
}

/// From wherever the settings say: an endpoint, a directory that nobody uses, or a cluster that runs.
tl::expected<void, std::string> fetch(const snapshot_settings& s, std::int64_t now_seconds, const piece_sink& sink) {
  if (!s.endpoint.empty()) return from_endpoint(s, sink);
  bool stopped = !s.data_dir.empty() && s.kubeconfig.empty() &&
                 !(fs::exists(fs::path(s.data_dir) / "cluster.json") && running_in(s.data_dir));
  if (stopped) return from_stopped(s, now_seconds, sink);
  return fetch_backup({s.kubeconfig, s.context, s.data_dir}, {.keys = s.keys, .stopped = bench::interrupted}, sink);
}

tl::expected<storage::backup::summary, std::string> save(const snapshot_settings& s, std::int64_t now_seconds) {
  if (!s.endpoint.empty() && !(s.data_dir.empty() && s.kubeconfig.empty()))
    return failure("--endpoint cannot be combined with --data-dir or --kubeconfig");
  auto file = whole_file::create(s.file);
  if (!file) return tl::unexpected(file.error());
  bench::progress line;
  std::uint64_t written = 0;
  auto ok = fetch(s, now_seconds, [&](std::string_view piece) -> tl::expected<void, std::string> {
    if (bench::interrupted()) return failure("interrupted");
    written += piece.size();
    line.say(fmt::format("{:.1f} MiB saved", static_cast<double>(written) / (1 << 20)));
    return file->write(piece);
  });
  if (ok) ok = file->sync();
  if (!ok) return tl::unexpected(ok.error());
  line.clear();
  auto found = verify(file->part());
  if (!found) return found;
  if (auto named = file->publish(); !named) return tl::unexpected(named.error());
  return found;
}

} // namespace

int save_snapshot(const snapshot_settings& s, std::int64_t now_seconds, std::ostream& out, std::ostream& err) {
  auto saved = save(s, now_seconds);
  if (!saved) return fail(err, saved.error());
  std::string revisions;
  for (auto& each : saved->shards)
    revisions += fmt::format("{}{}", revisions.empty() ? "" : ", ", each.which.revision);
  fmt::print(out, "Snapshot saved at {}: revision {}, {} keys, {} bytes\n", s.file, revisions, saved->keys,
             saved->file_bytes);
  return 0;
}

} // namespace troupe::tools::backup
