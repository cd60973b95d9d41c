#include "policies/diagnostics/doctor/host_checks.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::doctor {

namespace {

std::pair<int, int> kernel_version(std::string_view release) {
  const auto next_number = [&] {
    const auto number = text::parse_integer<int>(text::take_while(release, text::is_digit));
    if (release.starts_with('.')) release.remove_prefix(1);
    return number.value_or(0);
  };
  return {next_number(), next_number()};
}

finding check_disk_space(const disk_facts& disk) {
  constexpr std::uint64_t store_bytes_min = 512 << 20, eviction_percent = 5;
  const auto free = fmt::format("{} has {} free", disk.directory, inspection::short_bytes(disk.free_bytes));
  const auto* fix = "Free some space, or choose another --data-dir.";
  if (disk.total_bytes == 0)
    return {"disk-space", verdict::skipped, "The size of " + disk.directory + " is unknown", "Check --data-dir."};
  if (disk.free_bytes < store_bytes_min)
    return {"disk-space", verdict::failed, free + ", which is too little for a store or for images", fix};
  if (disk.free_bytes < disk.total_bytes / 100 * eviction_percent)
    return {"disk-space", verdict::warning, free + "; by default, a node evicts pods below 5%", fix};
  return {"disk-space", verdict::passed, free};
}

} // namespace

findings check_kernel(const kernel_facts& kernel) {
  constexpr std::pair oldest{5, 9}; // The runtime uses openat2, pidfd_open and close_range.
  findings out;
  if (kernel_version(kernel.release) < oldest)
    out.push_back({"kernel", verdict::failed,
                   fmt::format("Linux {} lacks system calls that Troupe uses", kernel.release),
                   "Install Linux 5.9 or later."});
  if (!kernel.was_probed)
    out.push_back({"kernel", verdict::skipped, "The kernel's features were not tested", "Run the command as root."});
  for (const auto& feature : kernel.missing) {
    const auto name = feature.module.empty() ? "A kernel feature" : "The module " + feature.module;
    out.push_back({"kernel", feature.is_required ? verdict::failed : verdict::warning,
                   fmt::format("{}, which is needed for {}, is missing", name, feature.purpose),
                   fmt::format("Install the modules of Linux {}, or a kernel that has it. In a container, load it on "
                               "the host.",
                               kernel.release),
                   feature.error});
  }
  return or_passed(std::move(out), "kernel", fmt::format("Linux {} has the required modules", kernel.release));
}

findings check_cgroups(bool is_v2, const std::set<std::string>& controllers) {
  findings out;
  for (const std::string name : {"cpu", "memory", "pids"})
    if (!controllers.contains(name))
      out.push_back({"cgroups", verdict::failed, fmt::format("The {} controller is not available", name),
                     name == "memory" ? "Add cgroup_enable=memory to the kernel command line, and reboot."
                                      : "Enable it in the kernel. In a container, delegate it to the container."});
  return or_passed(std::move(out), "cgroups",
                   fmt::format("cgroup {} has the cpu, memory and pids controllers", is_v2 ? "v2" : "v1"));
}

findings check_ports(const std::vector<port_facts>& ports) {
  findings out;
  std::vector<std::string> names;
  for (const auto& each : ports) {
    names.push_back(each.port);
    if (!each.is_free)
      out.push_back({"ports", each.is_required ? verdict::failed : verdict::warning,
                     fmt::format("Port {} is in use, so {}", each.port, each.consequence),
                     "Find the process with 'ss -lntup', and stop it."});
  }
  return or_passed(std::move(out), "ports", "Free: " + text::join(names, ", "));
}

findings check_network(const network_facts& network) {
  if (network.address.empty())
    return {{"routes", verdict::warning, "This host has no IPv4 address, so other nodes cannot reach it",
             "Connect the host to a network."}};
  findings out;
  for (const auto& overlap : network.overlaps)
    out.push_back({"routes", verdict::warning, "The CIDR " + overlap,
                   network.is_member ? "Remove the route or address. You cannot change the CIDRs of a cluster."
                                     : "Remove the route or address before you join a cluster with this default "
                                       "CIDR. A new cluster selects another CIDR."});
  out = or_passed(std::move(out), "routes",
                  fmt::format("No route overlaps the {} CIDRs", network.is_member ? "cluster's" : "default"));
  constexpr std::uint32_t mtu_min = 1280; // QUIC and most tunnels assume the minimum of IPv6.
  const auto mtu = fmt::format("The MTU for pods behind {} is {}", network.address, network.pod_mtu);
  out.push_back(network.pod_mtu >= mtu_min ? finding{"mtu", verdict::passed, mtu}
                                           : finding{"mtu", verdict::warning, mtu + ", which is too low for QUIC",
                                                     "Raise the MTU of the interface to at least 1330."});
  return out;
}

finding check_sync_latency(const std::string& where, api::duration p99) {
  constexpr std::chrono::milliseconds limit{50};
  const auto message = fmt::format("99% of disk syncs on {} took at most {}", where,
                                   inspection::short_duration(std::chrono::nanoseconds(p99).count()));
  if (p99 <= limit) return {"disk-latency", verdict::passed, message};
  return {"disk-latency", verdict::warning, message + ", and every API write waits for a sync",
          "On control-plane nodes, put the data directory on an SSD that has no other heavy writers."};
}

findings check_disk(disk_facts disk) {
  if (disk.is_hung)
    return {check_disk_space(disk),
            {"disk-latency", verdict::failed, "A test write in " + disk.directory + " has not returned",
             "Check the disk and the kernel log."}};
  if (disk.is_full)
    return {{"disk-space", verdict::failed, "The disk of " + disk.directory + " has no free space or no free inodes",
             "Delete files on that disk. Check it with 'df -h' and 'df -i'.", disk.error}};
  if (disk.syncs.empty())
    return {check_disk_space(disk),
            {"disk-latency", verdict::skipped, "Cannot write a test file in " + disk.directory,
             "Run the command as root, and check that the file system is writable.", disk.error}};
  std::ranges::sort(disk.syncs);
  const auto p99_rank = (disk.syncs.size() * 99 + 99) / 100;
  return {check_disk_space(disk), check_sync_latency(disk.directory, disk.syncs[p99_rank - 1])};
}

findings check_time_sync(std::optional<bool> synchronized) {
  if (!synchronized)
    return {{"time-sync", verdict::skipped, "The kernel did not report its clock state", "Check with 'timedatectl'."}};
  if (*synchronized) return {{"time-sync", verdict::passed, "The clock is synchronized"}};
  return {{"time-sync", verdict::warning, "No time service synchronizes the clock, so it can drift from other nodes",
           "Enable systemd-timesyncd or chrony."}};
}

findings check_certificates(const std::vector<certificate_period>& certificates, api::time_point now) {
  constexpr std::chrono::days warning_period{90}; // As for the node condition CertificateExpiring.
  findings out;
  auto first_expiry = api::time_point::max();
  for (const auto& each : certificates) {
    const auto report = [&](verdict status, const std::string& problem, const char* fix) {
      out.push_back({"certificates", status, fmt::format("pki/{}.crt {}", each.name, problem), fix, each.error});
    };
    const auto* renew = each.name == "ca" ? "Replace the CA with 'troupe rotate ca'."
                                          : "Check the clock and restart the node; see docs/guide/security.md.";
    if (!each.error.empty())
      report(verdict::skipped, "cannot be read", "Run the command as root. If the file is damaged, rejoin the node.");
    else if (now < each.not_before)
      report(verdict::failed, "is not valid until " + api::format_time(each.not_before), "Synchronize the clock.");
    else if (each.not_after < now)
      report(verdict::failed, "expired at " + api::format_time(each.not_after), renew);
    else if (each.not_after < now + warning_period)
      report(verdict::warning, "expires at " + api::format_time(each.not_after), renew);
    first_expiry = std::min(first_expiry, each.not_after);
  }
  return or_passed(std::move(out), "certificates",
                   "This node's certificates are valid until " + api::format_time(first_expiry));
}

findings check_programs(const std::string& bundle, const std::vector<program_facts>& programs) {
  std::vector<std::string> bundled, from_host, missing;
  for (const auto& each : programs) {
    if (each.path.empty())
      missing.push_back(each.name);
    else if (each.is_bundled)
      bundled.push_back(each.name);
    else
      from_host.push_back(each.path);
  }
  findings out;
  const auto list = [&](const std::string& heading, const std::vector<std::string>& items) {
    if (!items.empty()) out.push_back({"programs", verdict::passed, heading + ": " + text::join(items, ", ")});
  };
  list("From the bundle in " + bundle, bundled);
  list("From the host", from_host);
  list("Not installed", missing);
  return out;
}

findings check_installation(const installation_facts& found) {
  if (!found.node_binary.empty())
    return {{"programs", verdict::passed,
             "The node runs " + found.node_binary + "; run that binary's doctor to list its programs"}};
  auto out = check_programs(found.bundle, found.programs);
  out.push_back({"programs", verdict::passed,
                 found.runc_reason.empty() ? "The embedded runtime uses crun by default"
                                           : "The embedded runtime uses runc, because " + found.runc_reason});
  return out;
}

finding check_authorities(const std::string& file, bool is_readable) {
  if (is_readable) return {"trust", verdict::passed, "The CA certificates are in " + file};
  return {"trust", verdict::warning,
          (file.empty() ? "This host has no CA certificates" : "Cannot read the CA certificates in " + file) +
              ", so image pulls over HTTPS can fail",
          "Install the package ca-certificates, or set SSL_CERT_FILE to your CA bundle."};
}

} // namespace troupe::policies::doctor
