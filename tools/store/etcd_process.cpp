#include "tools/store/etcd_process.hpp"
#include "actors/framework/base/scheduling.hpp"
#include "actors/store/member/shard_files.hpp"
#include "actors/store/member/store.hpp"
#include "net/certificates/certificate.hpp"
#include "net/etcd/space_quota.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "tools/options/command_line.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/store/pem.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/subcommands.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <charconv>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <fmt/format.h>
#include <limits>
#include <memory>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <thread>

namespace troupe::tools::store {

namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;
using actors::store::store_config;

constexpr auto ready_limit = 30s;
/// A store that serves nothing else may be written fast: each flush is merged with all keys that it has versions of, so
/// few large ones cost far less than many small ones. What is not flushed is applied again at the next start.
constexpr std::size_t write_buffer_bytes = 64 << 20;
constexpr std::uint64_t flush_entries = 50'000, flush_bytes = 64 << 20;

/// The other half of the processors is for the event loops, the log and RocksDB: a thread too many costs a switch for
/// each message.
unsigned worker_count() { return std::max(1u, std::thread::hardware_concurrency() / 2); }

struct system_config : caf::actor_system_config {
  system_config() { actors::use_handover_scheduler(*this, worker_count()); }
};

/// etcd compacts only when it is told to, and never gives a slow watcher up.
store_config config_of(const serve_settings& s) {
  store_config c;
  c.path = s.data_dir;
  c.request_bytes_max = s.request_bytes_max + (512 << 10); // The worker judges requests as etcd does; room for framing.
  c.operations_max = static_cast<std::size_t>(s.operations_max);
  c.watches_max = 1'000'000;
  c.subscriber_lag_max = std::numeric_limits<std::int64_t>::max();
  c.history_revisions_max = std::numeric_limits<std::int64_t>::max();
  constexpr auto never = std::chrono::hours(24 * 365 * 100);
  c.history_window = s.history_seconds > 0 ? std::chrono::seconds(s.history_seconds) : never;
  // Half for blocks that were read, half for versions that are likely to be written again.
  c.cache_bytes = c.recent_bytes = s.cache_mb << 19;
  c.write_buffer_bytes = write_buffer_bytes;
  c.flush_entries = flush_entries;
  c.flush_bytes = flush_bytes;
  c.write_here_entries = 4;
  return c;
}

actors::etcd::worker_config front_of(const serve_settings& s, const std::string& url) {
  actors::etcd::worker_config c;
  auto dir = fs::canonical(s.data_dir).string();
  // The IDs must be stable across restarts, because clients may remember them.
  c.cluster_id = policies::schema::fingerprint("cluster " + s.name + " " + dir);
  c.member_id = policies::schema::fingerprint("member " + s.name + " " + dir);
  c.name = s.name;
  c.client_urls = {url};
  c.operations_max = s.operations_max;
  c.quota = std::make_shared<net::etcd::space_quota>(s.quota_bytes);
  c.request_bytes_max = s.request_bytes_max;
  return c;
}

CLI::App* declare_serve(CLI::App& parent, const std::shared_ptr<serve_settings>& s) {
  auto* serve = parent.add_subcommand("serve-etcd", "Serve the etcd v3 API from a standalone, single-member store");
  serve->add_option("--data-dir", s->data_dir, "Data directory. It is created if it does not exist")->required();
  add_with_default(*serve, "--listen", s->listen, "HOST:PORT to listen on. Port 0 selects a free port");
  add_with_default(*serve, "--name", s->name, "Display name of the member");
  serve->add_option("--cert", s->certificate,
                    "Server certificate chain, in PEM format. Required to listen on non-loopback addresses");
  serve->add_option("--key", s->key, "Private key of the server certificate, in PEM format");
  serve->add_option("--client-ca", s->client_ca,
                    "Require client certificates that are signed by these CAs, in PEM format");
  add_unit_flag(*serve, "--max-request-bytes", s->request_bytes_max, units::sizes(1, 1024, 1 << 30).or_number(),
                "Maximum size of a request");
  add_with_default(*serve, "--max-txn-ops", s->operations_max, "Maximum number of operations in a transaction",
                   CLI::Range(1, 1 << 20));
  const auto quotas = units::sizes(1).or_number(), histories = units::whole_seconds(),
             caches = units::sizes(units::mebibyte, 0, units::mebibyte << 40).or_number();
  accept_unlimited(*add_unit_flag(*serve, "--quota-bytes", s->quota_bytes, quotas,
                                  "Store size above which writes are rejected, or 0 for no limit"),
                   quotas, "0");
  accept_unlimited(*add_unit_flag(*serve, "--history", s->history_seconds, histories,
                                  "Compact revisions older than this (default: 0, which never compacts)"),
                   histories, "0");
  accept_unlimited(*add_unit_flag(*serve, "--cache", s->cache_mb, caches, "Cache size, in Mi if it has no unit"),
                   caches, "1Ei");
  declare_log_level(*serve, s->log_level);
  serve->footer("Examples:\n  troupe store serve-etcd --data-dir /tmp/kv --listen 127.0.0.1:2379\n"
                "  ETCDCTL_API=3 etcdctl --endpoints 127.0.0.1:2379 put greeting hello");
  return serve;
}

} // namespace

struct etcd_process::impl {
  system_config config;
  caf::actor_system system{config};
  actors::environment_ptr environment = actors::environment::production();
  actors::store::shard_actor shard;
  std::unique_ptr<etcd_service> service;
  std::shared_ptr<std::atomic<bool>> failed = std::make_shared<std::atomic<bool>>(false);

  ~impl() {
    service.reset();
    if (shard) caf::anon_send_exit(shard, caf::exit_reason::user_shutdown);
    shard = nullptr;
  }

  /// A store of one member leads as soon as it has read its log.
  bool wait_until_leading() {
    caf::scoped_actor self(system);
    bool ok = false;
    self->request(actors::store::store_actor(shard), ready_limit, actors::read_atom::value)
      .receive([&](actors::store::mvcc::revision) { ok = true; }, [](caf::error&) {});
    return ok;
  }
};

etcd_process::etcd_process(std::unique_ptr<impl> i) : impl_(std::move(i)) {}
etcd_process::~etcd_process() = default;
std::uint16_t etcd_process::port() const noexcept { return impl_->service->port(); }
bool etcd_process::failed() const noexcept { return *impl_->failed; }

error_or<std::unique_ptr<etcd_process>> etcd_process::start(const serve_settings& s) {
  auto where = parse_endpoint(s.listen);
  if (!where) return tl::make_unexpected(where.error());
  auto tls = read_server_tls(s.certificate, s.key, s.client_ca);
  if (!tls) return tl::make_unexpected(tls.error());
  std::error_code error;
  fs::create_directories(s.data_dir, error);
  if (error)
    return failure(fmt::format("cannot create the data directory {}: {}", s.data_dir, error.message()));
  auto config = config_of(s);
  auto files = actors::store::open_shard(config);
  if (!files) return failure(fmt::format("open {}: {}", s.data_dir, files.error().text()));
  auto i = std::make_unique<impl>();
  actors::store::store_dependencies with{i->environment, std::move(*files), {}};
  i->shard = i->system.spawn(actors::store::store, std::move(with), config);
  i->shard->attach_functor([failed = i->failed](const caf::error& why) {
    if (why != caf::exit_reason::user_shutdown) *failed = true;
  });
  if (!i->wait_until_leading()) return failure("the store failed to start; see its log");
  net::etcd::server_config c;
  c.host = where->host;
  c.port = where->port;
  c.tls = std::move(*tls);
  c.request_bytes_max = s.request_bytes_max;
  auto url = fmt::format("{}://{}", c.tls ? "https" : "http", s.listen);
  auto service = etcd_service::start(i->system, i->shard, i->environment, front_of(s, url), c, worker_count());
  if (!service) return tl::make_unexpected(service.error());
  i->service = std::move(*service);
  return std::unique_ptr<etcd_process>(new etcd_process(std::move(i)));
}

int serve_etcd(const serve_settings& s) {
  spdlog::set_default_logger(spdlog::stderr_color_mt("troupe"));
  spdlog::set_level(spdlog::level::from_str(s.log_level));
  // Blocked before any thread starts, so that this one gets them all.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  auto started = etcd_process::start(s);
  if (!started) {
    fmt::print(stderr, "troupe: {}\n", started.error());
    return 1;
  }
  auto where = parse_endpoint(s.listen);
  fmt::print("Serving the etcd v3 API on {}:{}\n", where->host, (*started)->port());
  std::fflush(stdout);
  constexpr timespec look_interval{1, 0};
  while (sigtimedwait(&signals, nullptr, &look_interval) < 0) {
    if (!(*started)->failed()) continue;
    fmt::print(stderr, "troupe: the store in {} failed; see its log\n", s.data_dir);
    return 1;
  }
  return 0;
}

command_runner declare(CLI::App& app) {
  auto* command = app.add_subcommand("store", "Manage the cluster's store, or run a standalone store");
  command->require_subcommand(1);
  command->footer("Examples:\n  troupe store members\n  troupe store snapshot save cluster.backup\n"
                  "  troupe store check\n  troupe store serve-etcd --data-dir /tmp/kv");
  auto serving = std::make_shared<serve_settings>();
  auto* serve = declare_serve(*command, serving);
  return [=]() -> std::optional<int> {
    if (*serve) return serve_etcd(*serving);
    return std::nullopt;
  };
}

etcd_service::~etcd_service() {
  if (server_) server_->stop(std::chrono::seconds(2));
  for (auto& worker : workers_)
    caf::anon_send_exit(worker, caf::exit_reason::user_shutdown);
}

error_or<std::unique_ptr<etcd_service>> etcd_service::start(caf::actor_system& system,
                                                            const actors::store::local_store_actor& store,
                                                            const actors::environment_ptr& environment,
                                                            const actors::etcd::worker_config& worker,
                                                            const net::etcd::server_config& server, unsigned workers) {
  auto out = std::make_unique<etcd_service>();
  for (unsigned n = 0; n < std::max(1u, workers); ++n)
    out->workers_.push_back(system.spawn(actors::etcd::etcd_worker, store, environment, worker));
  out->gateway_ = std::make_unique<actors::etcd::gateway>(out->workers_);
  auto started = net::etcd::server::start(server, *out->gateway_);
  if (!started) return tl::make_unexpected(started.error());
  out->server_ = std::move(*started);
  return out;
}

} // namespace troupe::tools::store
