#pragma once
#include "actors/cluster/link/messages.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "net/certificates/files.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <memory>

namespace troupe::actors::link {

/// Sends a datagram to all nodes on the LAN. It does not wait, so it returns the result of the last completed send.
using lan_sender = std::function<error_or<>(const std::string&)>;

/// The endpoint of a process and the actor that minds it, which is made later. What arrives before is turned away.
/// Simulation derives from it and has no endpoint.
class transport {
public:
  /// `visited` gets those who ask for HTTP, on the endpoint's thread; without it they are turned away.
  [[nodiscard]] static error_or<std::shared_ptr<transport>>
  open(net::link::endpoint_config config, std::function<void(net::link::connection_ptr)> visited = {});
  virtual ~transport();

  [[nodiscard]] std::uint16_t port() const noexcept { return endpoint_->port(); }
  void set(links_actor minder) { minder_.set(std::move(minder)); }
  /// Sends the links actor `open_atom` or `dial_error_atom`.
  virtual void dial(const std::string& address, std::uint16_t port, std::uint64_t node);
  /// While the result exists, the links actor gets `lan_hint_atom` for datagrams that start with `prefix`, at a limited
  /// rate. The result must not outlive the transport.
  [[nodiscard]] virtual error_or<lan_sender> join_lan(bool ipv6, const std::string& prefix);
  [[nodiscard]] error_or<> renew(const net::link::credential& own) {
    return endpoint_->renew(own);
  }
  void stop();

  [[nodiscard]] links_actor minder() const { return minder_.get(); }

private:
  reloadable<links_actor> minder_;
  std::unique_ptr<net::link::endpoint> endpoint_;
};

/// The nodes known at the last stop, for the first dials of the next start. Empty if there is no such file; a damaged
/// one is an error.
[[nodiscard]] error_or<node_list> load_nodes(const std::string& file,
                                             net::certificates::disk& disk = net::certificates::local_disk());
/// Replaces the file as a whole. Small; called when the nodes change.
[[nodiscard]] error_or<> save_nodes(const std::string& file, const node_list& nodes,
                                    net::certificates::disk& disk = net::certificates::local_disk());

} // namespace troupe::actors::link
