#include "actors/process/local_host.hpp"
#include "actors/dns/standby.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/time_zones.hpp"
#include "actors/kubelet/offline/state_disk.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/process/admin_kubeconfig.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/data_directory.hpp"
#include "actors/process/https_client.hpp"
#include "actors/process/machine.hpp"
#include "actors/process/saved_store.hpp"
#include "actors/process/version.hpp"
#include "actors/proxy/ingress/driver.hpp"
#include "actors/proxy/network/machine.hpp"
#include "actors/proxy/network_policy/kernel.hpp"
#include "actors/proxy/services/kernel.hpp"
#include "actors/runtime/component.hpp"
#include "net/dns/handover.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/forwarding.hpp"
#include "net/netlink/link.hpp"
#include "net/netlink/monitor.hpp"
#include "net/netlink/route.hpp"
#include "net/netlink/socket_address.hpp"
#include "net/owned/directory.hpp"
#include "net/tls/context.hpp"
#include "policies/cluster/node_address.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/error.hpp"
#include <cerrno>
#include <map>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

namespace fs = std::filesystem;

policies::cluster::host_network read_host_network(const std::vector<text::ip_address>& peers) {
  namespace netlink = net::netlink;
  const auto links = unwrap(netlink::links());
  const auto addresses = unwrap(netlink::addresses());
  const auto routes = unwrap(netlink::routes());
  std::map<std::uint32_t, netlink::link> devices;
  for (const auto& each : links)
    devices.emplace(each.index, each);
  policies::cluster::host_network out;
  for (const auto& a : addresses)
    if (const auto& device = devices[a.index]; device.up && !a.host_scope && !a.duplicate)
      out.addresses.push_back({a.ip, a.bits, device.name, device.has_carrier, a.temporary, a.tentative, a.deprecated});
  for (const auto& r : routes)
    if (const auto index = r.index != 0 ? r.index : r.first_hop_index; r.bits == 0)
      out.default_routes.push_back({r.to.family(), devices[index].name, r.metric, r.via, r.source});
  for (const auto& peer : peers)
    if (const auto source = unwrap(netlink::source_address_for(peer))) out.peer_routes.push_back({peer, *source});
  return out;
}

bool host_network_changed() {
  static const auto subscription = unwrap(net::netlink::subscribe_to_changes());
  return net::netlink::take_changes(subscription.number());
}

error_or<> probe_host(const std::string& address, std::uint16_t port) {
  const auto ip = text::parse_strict_ip(address);
  if (!ip) return failure("it is not an IP address");
  const net::netlink::socket_address to(*ip, port);
  const net::process::fd client(::socket(to.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval timeout{1, 0};
  if (::setsockopt(client.number(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0)
    throw command_error(std::string("cannot create a socket: ") + std::strerror(errno));
  if (::connect(client.number(), to.get(), to.size()) == 0) return {};
  return failure(std::strerror(errno == EINPROGRESS ? ETIMEDOUT : errno));
}

struct this_machine final : node_host {
  this_machine() {
    net::tls::set_verification_clock(
        [] { return std::chrono::system_clock::to_time_t(guarded_clock::of_process().now()); });
  }

  guarded_disk guarded{local_disk()};

  guarded_disk& guarded_files() override { return guarded; }
  node_stores& stores() override { return local_stores(); }
  std::chrono::system_clock::time_point now() override { return env->now(); }
  guarded_clock* clock() override { return &guarded_clock::of_process(); }
  task<error_or<cluster_response>> send(actor_core* caller, cluster_request request) override {
    return send_over_https(caller, std::move(request));
  }

  std::string name() override { return host_name(); }
  std::string version() override { return program_version(); }
  bool is_root() override { return ::geteuid() == 0; }
  bool has_ipv6() override { return net::netlink::has_ipv6(); }
  error_or<std::string> time_zone() override { return host_time_zone(); }
  policies::cluster::host_network network(const std::vector<text::ip_address>& peers) override {
    return read_host_network(peers);
  }
  bool network_changed() override { return host_network_changed(); }
  error_or<> probe(const std::string& address, std::uint16_t port) override { return probe_host(address, port); }
  bool port_is_free(const std::string& listen_address, std::uint16_t port) override {
    return cluster::port_is_free(listen_address, port);
  }
  std::vector<policies::network::used_network> networks() override { return host_networks(); }
  std::uint64_t free_bytes(const std::string& data_dir) override {
    std::error_code error;
    const auto space = fs::space(data_dir, error);
    if (error) throw command_error(fmt::format("cannot read the free space of {}: {}", data_dir, error.message()));
    return space.available;
  }

  std::string create_data_dir(const std::string& data_dir) override {
    std::error_code error;
    // The target is not created, because it may be on a disk that is not mounted yet.
    if (const auto target = fs::read_symlink(data_dir, error); !error && !fs::exists(data_dir, error))
      throw command_error(fmt::format("the data directory {} is a link to {}, which does not exist; create or mount it",
                                      data_dir, target.string()));
    (void)net::owned::make_directories(data_dir, 0755);
    fs::create_directories(data_dir, error); // This call reports why the path is not a directory.
    if (error) throw command_error(fmt::format("cannot create the data directory {}: {}", data_dir, error.message()));
    return fs::canonical(data_dir, error).string();
  }
  bool is_unavailable(const std::string& data_dir) override {
    return ::access(data_dir.c_str(), W_OK) != 0 || running_in(data_dir);
  }
  void remove_pods(const cluster_config& config, bool gracefully) override {
    if (gracefully && runtime::runs_containers(config) && is_root()) runtime::end_containers(config);
    if (!gracefully)
      if (const auto removed = kubelet::state_file_in(config.data_dir)->remove(); !removed)
        spdlog::warn("troupe: could not remove {}", removed.error());
    for (const auto& item : clear_machine(config, false))
      spdlog::warn("troupe: could not remove {}", item);
  }
  void remove_admin_access(const cluster_config& config) override {
    if (const auto removed = remove_from_kubeconfig(config.data_dir, config.cluster_id); !removed)
      spdlog::warn("troupe: context_not_removed why=\"{}\"", removed.error());
    unwrap(delete_admin_files(config.data_dir));
  }

  environment_ptr env = environment::production();
};

} // namespace

node_host& local_host() {
  static this_machine host;
  return host;
}

bool touches_kernel(const cluster_config& config) {
  return config.container_runtime().kind != runtime_kind::hollow && geteuid() == 0;
}

std::vector<std::string> clear_machine(const cluster_config& config, bool purge) {
  if (!touches_kernel(config)) return {};
  auto left = actors::ingress::purge(config.run_dir);
  if (const auto ended = net::dns::end_handover(dns::standby_socket(config.run_dir), true); !ended)
    left.push_back("the process troupe-dns: " + ended.error().message());
  for (auto& more : actors::runtime::purge_runtime(config, purge))
    left.push_back(std::move(more));
  if (auto done = actors::kubelet::standard_directory(config.data_dir).release(); !done)
    left.push_back(done.error().message());
  // Secret volumes are mounted below "pods", and the volumes that CSI drivers have staged are below "plugins".
  for (std::string_view name : {"pods", "plugins"}) {
    auto place = fmt::format("{}/{}", config.data_dir, name);
    const net::owned::directory directory(place);
    auto done = directory.unmount_content();
    if (done && purge) done = directory.remove_self();
    if (!done) left.push_back(fmt::format("{}: {}", place, done.error()));
  }
  for (auto& more : actors::proxy::purge(config.instance, config.dns_address))
    left.push_back(std::move(more));
  for (auto& more : actors::network_policy::purge(config.instance))
    left.push_back(std::move(more));
  for (auto& more : actors::network::purge(config.instance, config.cluster_cidr))
    left.push_back(std::move(more));
  return left;
}

} // namespace troupe::actors::cluster
