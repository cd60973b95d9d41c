#include "tools/envtest/servers.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/random.hpp"
#include "net/http/server.hpp"
#include "net/http/target.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/command_error.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/machine.hpp"
#include "tools/troupe/process.hpp"
#include "tools/troupe/run.hpp"
#include <csignal>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::tools::envtest {

namespace {

using actors::cluster::cluster_config;
using policies::cluster::component;

/// Call this before any thread starts, so that only the main thread receives the signals.
sigset_t block_stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  (void)std::signal(SIGPIPE, SIG_IGN);
  return signals;
}

cluster_config test_cluster(const api_server_settings& settings) {
  auto config = settings.start.cluster;
  config.cluster_id = net::certificates::random_uuid(net::certificates::system_random());
  // envtest deletes this directory when the suite ends.
  config.data_dir = std::filesystem::absolute(settings.cert_dir) / "troupe-state";
  config.node_name = "envtest";
  config.node_ip = host_address();
  config.link_address = "127.0.0.1";
  config.link_port = 0;
  config.place({component::store, component::apiserver, component::controller_manager});
  config.disabled = policies::cluster::replaceable_components;
  config.minimal_controllers = true;
  config.options.edit<actors::backup::schedule_config>().interval = {};
  config.sync = false;
  return config;
}

} // namespace

int serve_cluster(const api_server_settings& settings) {
  const auto signals = block_stop_signals();
  raise_open_file_limit();
  set_up_logging(settings.start);
  if (!settings.ignored_flags.empty())
    spdlog::warn("envtest: flags_ignored flags=\"{}\"", text::join(settings.ignored_flags, " "));
  const auto config = test_cluster(settings);
  auto serving = unwrap(net::certificates::load_credential(settings.cert_dir, "apiserver"));
  auto keys = unwrap(open_pki(config));
  keys.server = std::move(serving);
  if (!settings.client_ca_file.empty()) keys.authority_pem += unwrap(read_pem(settings.client_ca_file));
  const auto cluster = unwrap(cluster_process::start(config, keys, [] { spdlog::info("envtest: ready"); }));
  constexpr timespec poll_interval{1, 0};
  while (sigtimedwait(&signals, nullptr, &poll_interval) < 0)
    if (cluster->failed()) throw command_error("an essential component failed repeatedly; see the log above");
  return 0;
}

int serve_etcd_health(const std::string& url) {
  const auto address = net::http::parse_url(url);
  if (!address || address->tls)
    throw command_error(fmt::format("--listen-client-urls: \"{}\" is not in the form http://HOST:PORT", url));
  const auto signals = block_stop_signals();
  net::http::server_config config;
  if (address->host != "localhost") config.address = address->host;
  config.port = address->port;
  const auto server = unwrap(net::http::server::start(
      std::move(config), [](const net::http::request& request, const net::http::responder& to) {
        if (request.path == "/health")
          to.respond(200, {}, std::string(R"({"health":"true"})"));
        else
          to.respond(404, {}, std::string("Troupe's replacement for etcd serves only /health\n"));
      }));
  int received = 0;
  sigwait(&signals, &received);
  return 0;
}

} // namespace troupe::tools::envtest
