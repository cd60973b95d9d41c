#include "actors/apiserver/context.hpp"
#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include "policies/apiserver/admission/optional_plugins.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "tools/envtest/servers.hpp"
#include "tools/options/command_error.hpp"
#include "tools/options/command_line.hpp"
#include "tools/options/shell_word.hpp"
#include "tools/options/text_file.hpp"
#include "tools/troupe/flag_group.hpp"
#include "tools/troupe/subcommands.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools::envtest {

namespace {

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
  const auto program = shell_word(fs::read_symlink("/proc/self/exe", error).string());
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
      ->check([](const std::string& name) { return policies::admission::disabled_plugin_error(name); });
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
