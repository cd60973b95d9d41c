#include "actors/apiserver/context.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/machine.hpp"
#include "actors/process/process.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/random.hpp"
#include "net/http/server.hpp"
#include "net/http/target.hpp"
#include "net/owned/directory.hpp"
#include "policies/apiserver/admission/optional_plugins.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/command_line.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/run.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/subcommands.hpp"
#include <csignal>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <string>
#include <vector>

// The processes that controller-runtime's envtest starts in place of etcd and kube-apiserver. Each serves until SIGINT
// or SIGTERM.
namespace troupe::tools::envtest {

using actors::cluster::cluster_process, actors::cluster::local_host, actors::cluster::raise_open_file_limit;

namespace {

struct api_server_settings {
  start_settings start;
  std::string cert_dir, client_ca_file;
  std::vector<std::string> ignored_flags;
};

using actors::cluster::cluster_config;
using policies::cluster::component;

cluster_config test_cluster(const api_server_settings& settings) {
  auto config = settings.start.cluster;
  config.cluster_id = net::certificates::random_uuid(net::certificates::system_random());
  // envtest deletes this directory when the suite ends.
  config.data_dir = std::filesystem::absolute(settings.cert_dir) / "troupe-state";
  config.node_name = "envtest";
  config.node_ip = addresses_on(actors::cluster::local_host()).primary;
  config.link_address = "127.0.0.1";
  config.link_port = 0;
  config.place({component::store, component::apiserver, component::controller_manager});
  config.disabled = policies::cluster::replaceable_components;
  config.minimal_controllers = true;
  config.options.edit<actors::backup::schedule_config>().interval = {};
  config.sync = false;
  return config;
}

/// Runs a new cluster without nodes, whose store is in memory.
int serve_cluster(const api_server_settings& settings) {
  const auto signals = block_signals({SIGINT, SIGTERM});
  raise_open_file_limit();
  set_up_logging(settings.start);
  if (!settings.ignored_flags.empty())
    spdlog::warn("envtest: flags_ignored flags=\"{}\"", text::join(settings.ignored_flags, " "));
  const auto config = test_cluster(settings);
  auto serving = unwrap(net::certificates::load_credential(settings.cert_dir, "apiserver"));
  auto keys = unwrap(open_pki(config, local_host()));
  keys.server = std::move(serving);
  if (!settings.client_ca_file.empty()) keys.authority_pem += unwrap(read_pem(settings.client_ca_file));
  auto options = process_options_of(settings.start);
  options.ready = [] { spdlog::info("envtest: ready"); };
  const auto cluster = unwrap(cluster_process::start({config, keys}, std::move(options)));
  constexpr timespec poll_interval{1, 0};
  while (sigtimedwait(&signals, nullptr, &poll_interval) < 0)
    if (cluster->failed()) throw command_error("an essential component failed repeatedly; see the log above");
  return 0;
}

/// envtest waits for etcd's health check before it starts the API server. Troupe has its own store, so that is all
/// that this process serves.
int serve_etcd_health(const std::string& url) {
  const auto address = net::http::parse_url(url);
  if (!address || address->tls)
    throw command_error(fmt::format("--listen-client-urls: \"{}\" is not in the form http://HOST:PORT", url));
  const auto signals = block_signals({SIGINT, SIGTERM});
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

constexpr std::string_view script_header = "#!/bin/sh\n# Created by 'troupe envtest setup'.\n";

/// Writes the scripts that envtest runs, and prints the directory as KUBEBUILDER_ASSETS needs it.
int write_assets(const std::string& directory) {
  namespace fs = std::filesystem;
  constexpr std::pair<const char*, const char*> scripts[] = {
      {"etcd", "envtest etcd"}, {"kube-apiserver", "envtest kube-apiserver"}, {"kubectl", "kubectl"}};
  std::error_code error;
  const auto path = fs::absolute(directory, error).lexically_normal();
  for (const auto& [name, command] : scripts)
    if (fs::exists(path / name, error) && !read_bytes((path / name).string()).value_or("").starts_with(script_header))
      throw command_error(fmt::format("{} already exists and was not created by Troupe; choose another directory",
                                      (path / name).string()));
  unwrap(net::owned::make_directories(path.string(), 0755));
  const auto program = text::shell_word(fs::read_symlink("/proc/self/exe", error).string());
  for (const auto& [name, command] : scripts) {
    const auto script = fmt::format("{}exec {} {} \"$@\"\n", script_header, program, command);
    unwrap(net::certificates::save_public(path / name, script));
    unwrap(net::owned::directory(path.string()).set_mode(name, 0755));
  }
  fmt::print("{}\n", path.string());
  return 0;
}

CLI::App* declare_api_server(CLI::App& parent, api_server_settings& settings) {
  auto& config = settings.start.cluster;
  auto* command = parent.add_subcommand("kube-apiserver", "Run a test cluster with kube-apiserver's flags");
  command->allow_extras()->footer(
      "envtest runs this command. Other flags are ignored with a warning.\n\n"
      "Examples:\n  troupe envtest kube-apiserver --cert-dir=certs --client-ca-file=certs/ca.crt --secure-port=6443");
  command->add_option("--cert-dir", settings.cert_dir, "Directory that contains apiserver.crt and apiserver.key")
      ->type_name("DIR")
      ->required();
  command->add_option("--client-ca-file", settings.client_ca_file, "CA bundle to verify client certificates")
      ->type_name("FILE");
  auto& address = config.options.edit<actors::apiserver::listener_options>().address;
  address = "127.0.0.1";
  add_with_default(*command, "--bind-address", address, "Address to listen on")->type_name("IP");
  add_with_default(*command, "--secure-port", config.api_port, "Port to listen on")->type_name("PORT");
  add_with_default(*command, "--service-cluster-ip-range", config.service_cidr, "CIDR for Services")
      ->type_name("CIDR")
      ->check([](const std::string& list) {
        return policies::network::parse_subnets(list).empty() ? fmt::format("\"{}\" is not a CIDR", list) : "";
      });
  command
      ->add_option("--disable-admission-plugins",
                   config.options.edit<actors::apiserver::server_context>().disabled_admission_plugins,
                   "Comma-separated admission plugins to disable")
      ->type_name("NAMES")
      ->delimiter(',')
      ->check([](const std::string& name) {
        const auto valid = policies::admission::check_disabled_plugin(name);
        return valid ? std::string() : valid.error().message();
      });
  declare_log_level(*command, settings.start.log_level);
  using actors::settings::help_group;
  actors::settings::table table(config);
  actors::apiserver::declare_settings(table);
  for (const auto group : {help_group::audit, help_group::admission, help_group::oidc, help_group::webhooks})
    declare_flags(*command, table, group);
  return command;
}

} // namespace

command_runner declare(CLI::App& app) {
  auto* command = app.add_subcommand("envtest", "Run controller-runtime's envtest suites against Troupe");
  const std::string example =
      "Examples:\n  KUBEBUILDER_ASSETS=$(troupe envtest setup bin/troupe-envtest) go test ./...";
  command->require_subcommand(1)->footer(example);

  auto directory = std::make_shared<std::string>();
  auto* setup = command->add_subcommand("setup", "Prepare a directory for KUBEBUILDER_ASSETS, and print its path");
  setup->add_option("DIR", *directory, "Directory for the etcd, kube-apiserver and kubectl scripts")->required();
  setup->footer(example);

  auto settings = std::make_shared<api_server_settings>();
  auto* api_server = declare_api_server(*command, *settings);

  auto url = std::make_shared<std::string>();
  auto* etcd = command->add_subcommand("etcd", "Serve the health check that envtest expects from etcd");
  etcd->add_option("--listen-client-urls", *url, "URL to listen on")->type_name("URL")->required();
  etcd->allow_extras()->footer("envtest runs this command. Other flags are ignored.\n\n"
                               "Examples:\n  troupe envtest etcd --listen-client-urls=http://127.0.0.1:2379");

  return [=]() -> std::optional<int> {
    if (*setup) return write_assets(*directory);
    if (*etcd) return serve_etcd_health(*url);
    if (!*api_server) return std::nullopt;
    settings->ignored_flags = api_server->remaining();
    return serve_cluster(*settings);
  };
}

} // namespace troupe::tools::envtest
