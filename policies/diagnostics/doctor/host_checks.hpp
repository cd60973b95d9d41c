#pragma once
#include "policies/api/time.hpp"
#include "policies/diagnostics/doctor/finding.hpp"
#include <optional>
#include <set>

namespace troupe::policies::doctor {

struct kernel_feature {
  std::string module; ///< Empty if it is unknown
  std::string purpose, error;
  bool is_required = true;
};
struct kernel_facts {
  std::string release;     ///< As `uname -r` prints it
  bool was_probed = false; ///< Trying the features needs root.
  std::vector<kernel_feature> missing{};
};
[[nodiscard]] findings check_kernel(const kernel_facts& kernel);

[[nodiscard]] findings check_cgroups(bool is_v2, const std::set<std::string>& controllers);

struct port_facts {
  std::string port; ///< Such as "6443/TCP"
  bool is_free = true;
  bool is_required = false; ///< The node cannot start without it.
  std::string consequence;  ///< What happens if the port is in use
};
[[nodiscard]] findings check_ports(const std::vector<port_facts>& ports);

struct network_facts {
  std::string address; ///< Empty if the host has only a loopback address.
  std::uint32_t pod_mtu = 0;
  std::vector<std::string> overlaps; ///< Each names a CIDR of the cluster and a network of the host.
  bool is_member = false;            ///< If false, `overlaps` refers to the default CIDRs.
};
[[nodiscard]] findings check_network(const network_facts& network);

struct disk_facts {
  std::string directory;
  std::uint64_t free_bytes = 0, total_bytes = 0;
  std::vector<api::duration> syncs; ///< How long each test write took to become durable
  std::string error;                ///< Why `syncs` is empty
  bool is_hung = false;             ///< A test write has not returned.
  bool is_full = false;             ///< A test write found no space.
};
[[nodiscard]] findings check_disk(disk_facts disk);
/// `where` names a directory or a store member.
[[nodiscard]] finding check_sync_latency(const std::string& where, api::duration p99);

/// `synchronized` is unset if the kernel did not report the state of its clock.
[[nodiscard]] findings check_time_sync(std::optional<bool> synchronized);

struct certificate_period {
  std::string name; ///< The file name without ".crt"
  api::time_point not_before{}, not_after{};
  std::string error{}; ///< Why the file cannot be read
};
[[nodiscard]] findings check_certificates(const std::vector<certificate_period>& certificates, api::time_point now);

struct program_facts {
  std::string name;
  std::string path; ///< Empty if the program was not found.
  bool is_bundled = false;
};
/// Lists where each program comes from. The check of the runtime reports the missing ones that every node needs.
[[nodiscard]] findings check_programs(const std::string& bundle, const std::vector<program_facts>& programs);

struct installation_facts {
  std::string bundle{};
  std::vector<program_facts> programs{};
  std::string runc_reason{}; ///< Why the embedded runtime cannot use crun, if so
  std::string node_binary{}; ///< Empty unless the node runs another binary than this process
};
/// Another binary can have another bundle, so this process cannot list the programs of its node.
[[nodiscard]] findings check_installation(const installation_facts& found);

/// `file` is empty if the host has none.
[[nodiscard]] finding check_authorities(const std::string& file, bool is_readable);

} // namespace troupe::policies::doctor
