#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "policies/proxy/network/cluster_cidrs.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <cstdint>
#include <fmt/format.h>
#include <string>
#include <vector>

/// Facts about this machine.
namespace troupe::actors::cluster {

/// Returns the hostname in lowercase, or "node" if there is none.
[[nodiscard]] std::string host_name();

/// Whether a program could listen on this TCP port now.
[[nodiscard]] bool port_is_free(const std::string& address, std::uint16_t port);
/// Raises the soft limit of open files to the hard limit, but not above the limit of the systemd unit.
void raise_open_file_limit() noexcept;

/// The routes and addresses of this host, without default routes and without those that Troupe created.
[[nodiscard]] std::vector<policies::network::used_network> host_networks();

/// Returns a text such as "10.244.0.0/16 overlaps this host's route to …" for each of the cluster's CIDRs that does.
[[nodiscard]] std::vector<std::string> cidr_overlaps(const cluster_config& config);
/// Prints a warning for each of the cluster's CIDRs that overlaps a network of this host.
void warn_about_overlaps(const cluster_config& config);

/// Returns the host's links, addresses or routes, or none after an error. Callers poll, so only the first error of a
/// series prints a warning.
template <class Item> std::vector<Item> listing_or_warn(error_or<std::vector<Item>> listing) {
  static std::atomic<bool> failing{false};
  const bool warned = failing.exchange(!listing);
  if (listing) return std::move(*listing);
  if (!warned)
    fmt::print(stderr,
               "troupe: warning: cannot read the host's network configuration: {}; "
               "address conflicts are not detected\n",
               listing.error());
  return {};
}

} // namespace troupe::actors::cluster
