#include "net/certificates/random.hpp"
#include "net/http/server.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/progress.hpp"
#include "tools/client/api_client.hpp"
#include "tools/troupe/dashboard_proxy.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <array>
#include <chrono>
#include <cstdlib>
#include <fmt/format.h>
#include <memory>
#include <spawn.h>
#include <thread>
#include <unistd.h>

namespace troupe::tools {

namespace {

using namespace std::chrono_literals;

struct dashboard_settings {
  cluster_choice where;
  std::uint16_t port = 0;
  bool no_browser = false;
};

/// On a machine without a screen there is nobody to show it to.
void open_browser(const std::string& address) {
  if (!std::getenv("DISPLAY") && !std::getenv("WAYLAND_DISPLAY")) return;
  std::string program = "xdg-open", argument = address;
  std::array arguments{program.data(), argument.data(), static_cast<char*>(nullptr)};
  pid_t pid = 0;
  posix_spawnp(&pid, program.c_str(), nullptr, nullptr, arguments.data(), environ);
}

error_or<> serve_browser(const dashboard_settings& s) {
  auto api = open_cluster(s.where, 10s);
  if (!api) return failure(api.error());
  const auto& to = (*api)->to();
  const auto new_key = [] { return net::certificates::random_name(net::certificates::system_random(), 32); };
  const dashboard_keys keys{new_key(), new_key()};
  const boost::json::object cluster{{"name", to.context.empty() ? to.authority() : to.context}, {"server", to.url()}};
  dashboard_proxy inside((*api)->transport(), to.path, to.user_headers(), keys, boost::json::serialize(cluster));
  net::http::server_config config;
  config.port = s.port;
  auto server = net::http::server::start(
      config, [&inside](net::http::request r, const net::http::responder& back) { inside.handle(std::move(r), back); });
  if (!server) return failure(server.error());
  const auto address = fmt::format("http://127.0.0.1:{}/?key=", (*server)->port());
  fmt::print("The dashboard of {} is at\n\n"
             "  {}\n\n"
             "while this command runs. Press Ctrl+C to stop it.\n",
             to.url(), address + keys.session);
  std::fflush(stdout);
  bench::catch_signals();
  if (!s.no_browser) open_browser(address + keys.launch);
  while (!bench::interrupted())
    std::this_thread::sleep_for(std::chrono::milliseconds(bench::poll_limit_ms));
  (*api)->transport()->close();
  (*server)->stop();
  api->reset(); // Stops the client's thread while the proxy and the server still exist.
  return {};
}

} // namespace

command_runner declare_dashboard(CLI::App& app) {
  auto s = std::make_shared<dashboard_settings>();
  auto* command = app.add_subcommand("dashboard", "Open the dashboard in a browser");
  declare_kubeconfig(*command, s->where.kubeconfig, s->where.context);
  command->add_option("--data-dir", s->where.data_dir,
                      "Use the kubeconfig in this control-plane node's data directory");
  command->add_option("--port", s->port, "Local port to listen on, or 0 for a free port")->capture_default_str();
  command->add_flag("--no-browser", s->no_browser, "Print the URL without opening a browser");
  command->footer(
      "The dashboard has the permissions of the kubeconfig's user. Other users can sign in with a token at\n"
      "https://NODE:6443/dashboard/ on any control-plane node.\n\n"
      "Examples:\n"
      "  troupe dashboard\n"
      "  troupe dashboard --kubeconfig ~/.kube/config --port 8001 --no-browser");
  return [s, command]() -> std::optional<int> {
    if (!*command) return std::nullopt;
    auto done = serve_browser(*s);
    if (done) return 0;
    fmt::print(stderr, "Error: {}\n", done.error());
    return 1;
  };
}

} // namespace troupe::tools
