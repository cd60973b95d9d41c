#pragma once
#include "actors/dns/service.hpp"
#include "policies/dns/dns_snapshot.hpp"
#include "policies/text/error.hpp"

/// The standby is a process that responds to DNS queries while the node restarts. It has the sockets and the last
/// records of the stopped server. The next server copies the sockets, and stops the standby once it has its records.
namespace troupe::actors::dns {

/// The value of argv[1] that makes the binary run as the standby.
inline constexpr std::string_view standby_command = "dns-standby";

/// Returns the path of the Unix socket for `net/dns/handover`.
[[nodiscard]] inline std::string standby_socket(const std::string& run_dir) { return run_dir + "/dns.sock"; }

/// Starts the standby for `running`, which was started with `config`. Blocks until it has loaded the records.
[[nodiscard]] error_or<> start_standby(const std::string& run_dir, const service& running, const service_config& config,
                                       const policies::services::dns_snapshot& records);

/// The main function of the standby. `resolv_conf` returns the current upstream servers, given the standby's address.
[[nodiscard]] int run_standby(const std::vector<std::string>& arguments,
                              const std::function<std::string(const std::string&)>& resolv_conf);

} // namespace troupe::actors::dns
