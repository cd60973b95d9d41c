#pragma once
#include "policies/kubelet/node/node_object.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <string>

namespace troupe::actors::kubelet {

/// What this machine has, read from the kernel: processors, memory, the disk under `data_dir`, kernel and system names
/// and ids. Name, addresses and versions are the caller's to fill in. Blocks for a moment.
[[nodiscard]] policies::node::node_facts machine_facts(const std::string& data_dir);

/// What this machine uses now, with the file system of `data_dir`.
[[nodiscard]] policies::metrics::machine_usage machine_usage(const std::string& data_dir);
/// Reads only the memory, process and disk fields of `machine_usage`.
[[nodiscard]] policies::metrics::machine_usage eviction_signals(const std::string& data_dir);

/// How full the file system of this path is; zeros if there is none.
[[nodiscard]] policies::metrics::file_system file_system_of(const std::string& path);

/// The text of a small file; empty if it cannot be read.
[[nodiscard]] std::string text_of_file(const std::string& path);

struct resolver_files {
  std::string usual = "/etc/resolv.conf";
  std::string resolved = "/run/systemd/resolve/resolv.conf"; ///< The default servers behind systemd-resolved's stub
};

/// Returns the resolv.conf for a pod with its own network, which cannot reach the stub of systemd-resolved.
[[nodiscard]] std::string resolv_conf_for_pods(const resolver_files& files = {});

/// Returns the resolv.conf for the host's network. Only the stub knows the domains of a VPN, so it is used unless it
/// would send the queries back to the cluster DNS at `dns_address`.
[[nodiscard]] std::string resolv_conf_for_host(const std::string& dns_address, const resolver_files& files = {});

} // namespace troupe::actors::kubelet
