#include "actors/runtime/embedded/sandbox_network.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/netlink/namespace.hpp"
#include "net/nftables/generation.hpp"
#include "net/process/process.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

namespace cni = net::cni;
namespace netlink = net::netlink;
namespace oci = policies::oci;

namespace {

std::vector<cni::port> ports_of(const sandbox_config& config) {
  std::vector<cni::port> out;
  for (auto& p : config.ports)
    if (p.host_port != 0)
      out.push_back({p.proto == oci::protocol::udp ? "udp" : "tcp", p.host_port, p.container_port, p.host_ip});
  return out;
}

/// The daemons of CNI plugins mount this directory, and not the runtime's own.
std::string netns_for_plugins(const std::string& sandbox) { return "/var/run/netns/cni-" + sandbox; }

} // namespace

void sandbox_network::start_monitor() {
  if (!config_.external_network && files::names(where_.attachments()).empty()) return;
  std::call_once(monitor_started_, [this] {
    monitor_.emplace([this] { return config_.external_network ? external_.problem() : std::string(); },
                     [this] { return external_.detach_orphans(); });
  });
}

error_or<published_network::extension> sandbox_network::publish() {
  auto extension = published_.sync(bridge_.description(bridge_.cidr()), owner_.problems);
  owner_.problems.set(health::cni_configuration_invalid, config_.cni_conf_dir,
                      extension ? "" : extension.error().message());
  return extension;
}

error_or<> sandbox_network::attach(sandbox_record& s) {
  if (config_.external_network) {
    const auto netns = netns_for_plugins(s.status.id);
    if (auto pinned = netlink::pin_shared(where_.network_namespace(s.status.id), netns); !pinned) return pinned;
    auto ips = external_.attach(s, netns);
    if (!ips) return failure("failed to setup network for sandbox \"" + s.status.id + "\": " + ips.error().message());
    s.status.ips = std::move(*ips);
    return {};
  }
  if (auto ready = bridge_.prepare(); !ready) return ready;
  s.pod_cidr = bridge_.cidr();
  auto done = attach_to_bridge(s);
  if (!done) {
    bridge_.doubt();
    return failure("failed to setup network for sandbox \"" + s.status.id + "\": " + done.error().message());
  }
  s.status.ips = done->ips;
  s.network = api::json::serialize(done->document);
  return {};
}

error_or<cni::result> sandbox_network::attach_to_bridge(const sandbox_record& s) {
  const auto& id = s.status.id;
  const auto extension = publish();
  if (!extension) return tl::unexpected(extension.error());
  if (extension->chain.empty())
    return plugins_.add(bridge_.description(s.pod_cidr), ports_of(s.status.config),
                        {.id = id, .netns = where_.network_namespace(id)});
  const auto netns = netns_for_plugins(id);
  if (auto pinned = netlink::pin_shared(where_.network_namespace(id), netns); !pinned)
    return tl::unexpected(pinned.error());
  auto added = external_.attach(s, netns, extension->chain);
  if (added) return added;
  start_monitor(); // DEL is likely to fail too.
  return failure(fmt::format("{}", extension->file), added.error());
}

error_or<> sandbox_network::detach(const sandbox_record& s) {
  const auto path = where_.network_namespace(s.status.id), shared = netns_for_plugins(s.status.id);
  const cni::attachment to{.id = s.status.id, .netns = netlink::is_pinned(path) ? path : ""};
  auto detached = external_.detach(to.id, netlink::is_pinned(shared) ? shared : to.netns);
  const bool is_on_bridge = !s.pod_cidr.empty();
  if (!detached && is_on_bridge)
    if (const auto extension = publish(); extension && extension->chain.empty()) {
      owner_.report(detached, "call a CNI add-on that was uninstalled", to.id);
      detached = external_.forget(to.id);
    }
  const auto unpinned = netlink::unpin(shared);
  if (is_on_bridge)
    if (auto done = plugins_.remove(bridge_.description(s.pod_cidr), ports_of(s.status.config), to,
                                    api::parse_or_empty(s.network));
        !done)
      return done;
  return detached ? unpinned : detached;
}

error_or<> sandbox_network::keep_ports(const sandbox_record& s) {
  auto generation = net::nftables::generation();
  {
    std::lock_guard guard(ports_mutex_);
    auto seen = ports_seen_.find(s.status.id);
    if (generation != 0 && seen != ports_seen_.end() && seen->second == generation) return {};
    ports_seen_[s.status.id] = generation; // A failure is told once for each state of the filter.
  }
  // The plugin writes the sandbox's id into its rules. iptables shows them whichever of its two kinds this host uses.
  bool complete = true;
  for (const auto family : policies::services::families_in(s.pod_cidr)) {
    const std::string program = family == text::ip_family::ipv6 ? "ip6tables" : "iptables";
    const auto rules = net::process::run({.argv = {program, "-w", "5", "-t", "nat", "-S"}});
    if (!rules.ok()) return failure(fmt::format("{}: {}", program, rules.err));
    complete = complete && rules.out.find(s.status.id) != std::string::npos;
  }
  if (complete) return {};
  spdlog::info("runtime: host_ports_lost sandbox={}", s.status.id);
  return plugins_.map_ports(bridge_.description(s.pod_cidr), ports_of(s.status.config),
                            {.id = s.status.id, .netns = where_.network_namespace(s.status.id)},
                            api::parse_or_empty(s.network));
}

void sandbox_network::forget_ports(const std::string& sandbox) {
  const std::lock_guard guard(ports_mutex_);
  ports_seen_.erase(sandbox);
}

void sandbox_network::report(std::vector<condition>& conditions) {
  if (config_.external_network && monitor_) monitor_->report(conditions);
  publish(); // Pods that are running do not need the file, so the node stays Ready.
}

} // namespace troupe::actors::runtime
