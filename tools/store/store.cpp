#include "tools/store/store.hpp"
#include "tools/options/log_level.hpp"
#include "tools/store/serve_etcd.hpp"
#include <CLI/CLI.hpp>
#include <memory>

namespace troupe::tools::store {

namespace {

CLI::App* declare_serve(CLI::App& parent, const std::shared_ptr<serve_settings>& s) {
  auto* serve = parent.add_subcommand("serve-etcd", "Serve the etcd v3 API from a standalone, single-member store");
  serve->add_option("--data-dir", s->data_dir, "Data directory. It is created if it does not exist")->required();
  serve->add_option("--listen", s->listen, "HOST:PORT to listen on. Port 0 selects a free port")->capture_default_str();
  serve->add_option("--name", s->name, "Display name of the member")->capture_default_str();
  serve->add_option("--cert", s->certificate,
                    "Server certificate chain, in PEM format. Required to listen on non-loopback addresses");
  serve->add_option("--key", s->key, "Private key of the server certificate, in PEM format");
  serve->add_option("--client-ca", s->client_ca,
                    "Require client certificates that are signed by these CAs, in PEM format");
  serve->add_option("--max-request-bytes", s->request_bytes_max, "Maximum size of a request, in bytes")
      ->check(CLI::Range(1024, 1 << 30))
      ->capture_default_str();
  serve->add_option("--max-txn-ops", s->operations_max, "Maximum number of operations in a transaction")
      ->check(CLI::Range(1, 1 << 20))
      ->capture_default_str();
  serve
      ->add_option("--quota-bytes", s->quota_bytes,
                   "Store size in bytes above which writes are rejected, or 0 for no limit")
      ->capture_default_str();
  serve
      ->add_option("--history", s->history_seconds,
                   "Compact revisions older than this number of seconds, or 0 to never compact")
      ->capture_default_str();
  serve->add_option("--cache", s->cache_mb, "Cache size in MiB")->capture_default_str();
  declare_log_level(*serve, s->log_level);
  serve->footer("Examples:\n  troupe store serve-etcd --data-dir /tmp/kv --listen 127.0.0.1:2379\n"
                "  ETCDCTL_API=3 etcdctl --endpoints 127.0.0.1:2379 put greeting hello");
  return serve;
}

} // namespace

std::function<std::optional<int>()> declare(CLI::App& app) {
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

} // namespace troupe::tools::store
