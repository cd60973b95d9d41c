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

/// The text of the resolv.conf by which this machine finds names. Where the usual file names only the stub of
/// systemd-resolved, which pods cannot reach, it is the file with the servers behind it.
[[nodiscard]] std::string host_resolv_conf(const std::string& usual = "/etc/resolv.conf",
                                           const std::string& resolved = "/run/systemd/resolve/resolv.conf");

} // namespace troupe::actors::kubelet
