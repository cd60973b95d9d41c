#include "actors/dns/standby.hpp"
#include "actors/framework/base/environment.hpp"
#include "net/dns/handover.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/process.hpp"
#include "net/process/poll.hpp"
#include "net/process/process.hpp"
#include "policies/text/strings.hpp"
#include <csignal>
#include <cstring>
#include <fmt/format.h>
#include <fstream>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>

namespace troupe::actors::dns {

namespace {

/// Long enough for the trial of an upgrade. A node that stays stopped must not serve old records forever.
constexpr std::chrono::minutes standby_lifetime{15};
constexpr int standby_load_timeout_ms = 5000;

/// The standby's descriptors. The UDP and TCP sockets of each server follow in pairs.
constexpr int records_descriptor = 3, listener_descriptor = 4, first_socket_descriptor = 5;

/// Positions in the standby's command line.
constexpr std::size_t path_argument = 2, dns_ip_argument = 3, node_ip_argument = 4, port_argument = 5,
                      network_argument = 6, argument_count = 7;

std::string path_of_descriptor(int number) { return fmt::format("/proc/self/fd/{}", number); }

service_config standby_config(const std::vector<std::string>& arguments) {
  service_config out{
      .address = text::parse_strict_ip(arguments[dns_ip_argument]).value(), .port = 0, .own_address = false};
  out.node_address = text::parse_strict_ip(arguments[node_ip_argument]).value();
  out.cluster_port = text::parse_integer<std::uint16_t>(arguments[port_argument]).value();
  out.external_network = arguments[network_argument] == "external";
  out.shared.push_back({first_socket_descriptor, first_socket_descriptor + 1});
  if (out.cluster_port != 0) out.shared.push_back({first_socket_descriptor + 2, first_socket_descriptor + 3});
  return out;
}

} // namespace

error_or<> start_standby(const std::string& run_dir, const service& running, const service_config& config,
                         const policies::services::dns_snapshot& records) {
  const net::process::fd memory(::memfd_create("dns-records", MFD_CLOEXEC));
  std::ofstream file(path_of_descriptor(memory.number()));
  write_snapshot(file, records);
  if (!file.flush()) return failure(fmt::format("cannot save the records: {}", std::strerror(errno)));
  (void)net::owned::make_directories(run_dir, 0700); // If this fails, so does the next call.
  auto listener = net::dns::listen_for_handover(standby_socket(run_dir));
  if (!listener) return tl::unexpected(listener.error());

  net::process::launch standby{
      .env = net::process::inherited({"LD_LIBRARY_PATH"}), .new_session = true, .directory = "/"};
  standby.argv = {"/proc/self/exe",
                  std::string(standby_command),
                  standby_socket(run_dir),
                  config.address.to_string(),
                  config.node_address.to_string(),
                  std::to_string(running.cluster_port()),
                  std::string(config.external_network ? "external" : "builtin")};
  standby.files = {{memory.number(), records_descriptor}, {listener->number(), listener_descriptor}};
  int next = first_socket_descriptor;
  for (const auto& pair : running.sockets())
    for (const int source : {pair.udp, pair.tcp})
      standby.files.push_back({source, next++});
  const auto child = net::process::start(standby);
  if (!child) return tl::unexpected(child.error());
  listener->reset();
  pollfd exited{child->handle.number(), POLLIN, 0};
  if (net::process::poll_for(exited, std::chrono::milliseconds(standby_load_timeout_ms)) == 0)
    net::owned::signal_child(*child, SIGKILL);
  if (const int status = net::process::reap(*child); status != 0)
    return failure(fmt::format("the standby process exited with status {}", status));
  // The standby responds only after its server has started.
  const auto confirmed = net::dns::request_sockets(standby_socket(run_dir));
  if (!confirmed) return tl::unexpected(confirmed.error());
  if (confirmed->pairs.empty()) return failure("the standby process could not start its server");
  return {};
}

int run_standby(const std::vector<std::string>& arguments,
                const std::function<std::string(const std::string&)>& resolv_conf) {
  std::optional<policies::services::dns_snapshot> records;
  if (std::ifstream file(path_of_descriptor(records_descriptor)); arguments.size() == argument_count)
    records = policies::services::read_snapshot(file);
  if (!records) {
    fmt::print(stderr, "troupe: {} is started by a node, and cannot be run directly\n", standby_command);
    return 1;
  }
  ::close(records_descriptor);
  auto index = policies::services::make_dns_index(records->domain, records->services, records->slices,
                                                  records->namespaces, records->nodes);
  auto clients = std::move(records->clients);
  records.reset();
  // The node replaces its process image, so it could not reap this process later.
  if (const auto child = ::fork(); child != 0) return child < 0 ? 1 : 0;
  ::prctl(PR_SET_NAME, "troupe-dns");

  auto config = standby_config(arguments);
  config.look = [resolv_conf, own = config.address, address = arguments[dns_ip_argument]] {
    return upstreams_of(resolv_conf(address), own);
  };
  config.upstreams = config.look();
  auto running = service::start(config, environment::production()->random()());
  if (!running) return 1;
  for (const auto& pair : config.shared)
    for (const int copied : {pair.udp, pair.tcp})
      ::close(copied);
  (*running)->admit(std::move(clients));
  (*running)->publish(std::move(index));
  const auto waiting_client =
      net::dns::serve_handover(listener_descriptor, arguments[path_argument], (*running)->sockets(), standby_lifetime);
  ::close(listener_descriptor);
  (*running)->drain();
  running->reset();
  return 0;
}

} // namespace troupe::actors::dns
