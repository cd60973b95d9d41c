#include "tools/store/serve_etcd.hpp"
#include "tools/options/command_line.hpp"
#include "tools/store/etcd_process.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <charconv>
#include <csignal>
#include <ctime>
#include <fmt/format.h>
#include <memory>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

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

tl::expected<endpoint, std::string> parse_endpoint(const std::string& text) {
  auto wrong = [&](const char* why) {
    return tl::make_unexpected(fmt::format("cannot listen on '{}': {}", text, why));
  };
  auto colon = text.rfind(':');
  if (colon == std::string::npos) return wrong("expected HOST:PORT");
  endpoint out;
  out.host = text.substr(0, colon);
  if (out.host.starts_with('[') && out.host.ends_with(']')) out.host = out.host.substr(1, out.host.size() - 2);
  else if (out.host.find(':') != std::string::npos)
    return wrong("an IPv6 address must be in brackets");
  if (out.host.empty()) return wrong("the host is missing");
  auto* end = text.data() + text.size();
  auto [at, error] = std::from_chars(text.data() + colon + 1, end, out.port);
  if (error != std::errc() || at != end) return wrong("the port must be a number from 0 to 65535");
  return out;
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

} // namespace troupe::tools::store
