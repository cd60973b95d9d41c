#pragma once
#include "actors/dns/service.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/events/annotator.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/informer/pending_causes.hpp"
#include "actors/proxy/interface/service_proxy.hpp"
#include "policies/api/object_table.hpp"
#include "policies/dns/dns_snapshot.hpp"
#include "policies/text/error.hpp"
#include <functional>

namespace troupe::actors::dns {

/// What the host's placement means for its DNS server.
struct dns_placement {
  bool assigned = true;
  bool with_proxy = true; ///< This process also runs the proxy, which sends local queries to `dns_config::address`.
  bool operator==(const dns_placement&) const = default;
};

struct dns_config {
  std::string domain = "cluster.local";
  std::string address;         ///< of the cluster's DNS service
  std::function<std::string()> resolv_conf; ///< its text now: these servers are asked for other names; null: none are
  caf::timespan settle = std::chrono::milliseconds(20); ///< changes that come within it make one new index
  caf::timespan retry = std::chrono::seconds(5);        ///< between attempts to listen, and address checks
  std::string node_ip{};                   ///< Other hosts send their queries here. If empty, the server is only local.
  std::vector<std::string> client_cidrs{}; ///< May send queries to `node_ip`, like the hosts of the cluster
  events::host_identity host{};            ///< Reports the port for other hosts, unless its name is empty
  dns_placement placement{};
  std::function<dns_placement(const node_list&)> placement_of{}; ///< If null, the placement never changes.
  /// A server that is removed stays an endpoint for `drain`, and then responds for `linger` while proxies catch up.
  caf::timespan drain = std::chrono::seconds(6), linger = std::chrono::seconds(6);
  /// Removes `address` from the host, given the port of this server. Port 0 also stops the standby. May be null.
  std::function<void(std::uint16_t)> release_address{};
  bool external_network = false;                  ///< Pods may have addresses outside the cluster's CIDRs.
  std::string run_dir{};                          ///< Contains the socket of the standby process
  bool has_standby = false;                       ///< The previous server has left one.
  policies::services::node_hosts machine_names{}; ///< Such as host.docker.internal
};

/// Takes each new index.
using publisher = std::function<void(std::shared_ptr<const policies::services::dns_index>)>;
struct running_server {
  publisher publish;      ///< null while the server does not listen
  std::uint16_t port = 0; ///< the Service proxy sends port 53 here; 0: no translation
  /// Adds the server's address to the host again if it was removed. May be null.
  std::function<error_or<>()> restore_address{};
  std::uint16_t cluster_port = 0; ///< On the node's address; 0: none
  std::function<void(policies::services::dns_clients)> admit{}; ///< Sets the clients of that port. May be null.
  bool shares_sockets = false; ///< The standby responds on `port` until the first index is published.
  std::function<void(const policies::services::dns_snapshot&)> hand_over{}; ///< Starts the standby. May be null.
};
/// Starts the server; called again after `retry` if it fails.
using starter = std::function<error_or<running_server>()>;

enum class dns_phase : std::uint8_t { off, serving, draining, withdrawn };

/// Follows Services, EndpointSlices, Namespaces and Nodes.
using dns_actor = informer::follower_actor::extend<
    /// The members of the cluster have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

struct dns_state {
  static inline const char* name = "dns";
  using self_pointer = stateful<dns_state, dns_actor::base>*;
  explicit dns_state(self_pointer s) : self(s) {}
  dns_state(const dns_state&) = delete;
  dns_state& operator=(const dns_state&) = delete;
  /// Hands the server over to the standby, whatever the reason for the actor's exit.
  ~dns_state();

  void changed(const informer::update& u);
  void members_changed(const node_list& now);
  void admit_clients();
  void place(dns_placement next);
  void continue_drain();
  void close();
  [[nodiscard]] bool is_synced() const;
  void rebuild();
  void open();
  void announce();

  self_pointer self;
  dns_config config;
  starter start;
  running_server server;
  directory::directory_actor directory;
  actors::proxy::service_proxy_actor proxy;
  events::annotator_actor annotator;
  dns_phase phase = dns_phase::off;
  actor_timer drain_timer{self->core(), "drain", [this] { continue_drain(); }};
  node_list members;
  events::node_condition unavailable{"ClusterDNSUnavailable"};
  api::object_table services, slices, namespaces, nodes;
  std::set<std::string> synced; ///< resources of which a first list came
  bool nodes_synced = false;
  tracing::batch_causes causes;
  actor_timer rebuild_timer{self->core(), "rebuild", [this] { rebuild(); }};
  actor_timer listen_timer{self->core(), "listen", [this] { open(); }};
  std::shared_ptr<const policies::services::dns_index> index;
};

/// Keeps the names of the cluster's DNS server like its services, endpoint slices and namespaces. It follows the
/// host's placement itself, because a server that is removed must keep responding until its clients have moved.
dns_actor::behavior_type dns(dns_state::self_pointer self, directory::directory_actor directory, dns_config config,
                             starter start);

/// The DNS of a node, below `parent`: listens on the DNS service's address, which it adds to the loopback interface.
/// It uses a free port there and `cluster_dns_port` on the node's address, so that port 53 stays available to DNS
/// servers of the host.
[[nodiscard]] dns_actor spawn_dns(caf::local_actor& parent, const environment_ptr& env,
                                  const directory::directory_actor& directory, dns_config config);

} // namespace troupe::actors::dns
