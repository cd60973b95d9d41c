#include "actors/runtime/network_switch.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/link.hpp"
#include "net/owned/directory.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <csignal>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

namespace {

constexpr std::string_view external_marker = "external-network";
/// The kubelet does not start until the switch is done.
constexpr std::chrono::seconds switch_grace_max{10};

void log_switch_error(const error_or<>& done) {
  if (!done) spdlog::warn("runtime: network_switch_incomplete error=\"{}\"", done.error());
}

/// A plugin's bridge, such as cni0, keeps the gateway address after its last pod, and its route would hide ours.
void reclaim_gateway(const embedded_config& config) {
  namespace netlink = net::netlink;
  const auto cidrs = policies::network::parse_subnets(config.pod_cidr);
  const auto links = netlink::links();
  const auto addresses = netlink::addresses();
  if (!links || !addresses) return;
  for (const auto& address : *addresses) {
    const auto is_gateway = [&](const auto& cidr) {
      return address.ip == cidr.first_host() && address.bits == cidr.bits;
    };
    if (std::ranges::none_of(cidrs, is_gateway)) continue;
    const auto link = std::ranges::find(*links, address.index, &netlink::link::index);
    if (link != links->end() && !link->name.starts_with("tr-")) log_switch_error(netlink::remove_address(address));
  }
}

} // namespace

bool network_changed(const embedded_config& config) {
  return files::exists(fmt::format("{}/{}", config.data_dir, external_marker)) != config.external_network;
}

void remove_networked_pods(backend& runtime) {
  using clock = std::chrono::steady_clock;
  auto found = runtime.recover();
  std::erase_if(found.sandboxes, [](const auto& sandbox) { return sandbox.status.config.host_network; });
  std::erase_if(found.containers, [&](const auto& container) {
    return std::ranges::none_of(found.sandboxes, [&](auto& s) { return s.status.id == container.status.sandbox; });
  });
  if (!found.sandboxes.empty()) spdlog::info("runtime: network_changed restarting_pods={}", found.sandboxes.size());
  for (const auto& container : found.containers)
    if (container.status.state == container_state::running) (void)runtime.signal(container, container.stop_signal);
  const auto signalled = clock::now();
  for (const auto& container : found.containers) {
    if (const auto process = running_process(container.status.pid, container.start_ticks)) {
      const auto deadline = signalled + std::min(grace_period(container.status.config), switch_grace_max);
      const auto left = std::max(deadline - clock::now(), clock::duration{});
      if (!process->wait(std::chrono::ceil<std::chrono::milliseconds>(left))) (void)runtime.signal(container, SIGKILL);
      process->wait(kill_timeout);
    }
    log_switch_error(runtime.remove_container(container));
  }
  for (const auto& sandbox : found.sandboxes) {
    log_switch_error(runtime.stop_sandbox(sandbox));
    log_switch_error(runtime.remove_sandbox(sandbox));
  }
}

void finish_network_switch(const embedded_config& config) {
  if (!config.external_network) {
    reclaim_gateway(config);
    return log_switch_error(net::owned::directory(config.data_dir).remove(external_marker));
  }
  log_switch_error(published_network(config).withdraw(true));
  for (auto& error : pod_network(config, {}).remove())
    log_switch_error(tl::make_unexpected(std::move(error)));
  log_switch_error(files::write_durably(fmt::format("{}/{}", config.data_dir, external_marker), ""));
}

} // namespace troupe::actors::runtime
