#pragma once
#include "net/dns/server.hpp"
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <string>

/// Passes the sockets of a DNS server to another process through a Unix socket. A request is one byte. The two sides
/// can be different releases, so the protocol must stay compatible.
namespace troupe::net::dns {

/// Creates the Unix socket for `serve_handover`, in place of any file at `path`.
[[nodiscard]] error_or<process::fd> listen_for_handover(const std::string& path);

/// Sends `sockets` to each client that requests them. Returns when a client calls `end_handover`, when the file at
/// `path` is deleted or replaced, or after `lifetime`. Close the result after the sockets: a client may wait for that.
[[nodiscard]] process::fd serve_handover(int listener, const std::string& path,
                                         const std::vector<server_sockets>& sockets, std::chrono::seconds lifetime);

struct received_sockets {
  std::vector<process::fd> owners;
  std::vector<server_sockets> pairs;
};

/// The result is empty if no process serves `path`.
[[nodiscard]] error_or<received_sockets> request_sockets(const std::string& path);

/// Stops the process that serves `path`, if there is one, and deletes the file.
[[nodiscard]] error_or<> end_handover(const std::string& path, bool wait_for_exit);

} // namespace troupe::net::dns
