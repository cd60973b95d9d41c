#pragma once
#include "actors/dns/service.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/api/object_table.hpp"
#include <functional>

namespace troupe::actors::dns {

struct dns_config {
  std::string domain = "cluster.local";
  std::string address;         ///< of the cluster's DNS service
  std::function<std::string()> resolv_conf; ///< its text now: these servers are asked for other names; null: none are
  caf::timespan settle = std::chrono::milliseconds(20); ///< changes that come within it make one new index
  caf::timespan retry = std::chrono::seconds(5);        ///< between attempts to listen, and address checks
};

/// Takes each new index.
using publisher = std::function<void(std::shared_ptr<const policies::services::dns_index>)>;
struct running_server {
  publisher publish;      ///< null while the server does not listen
  std::uint16_t port = 0; ///< the Service proxy sends port 53 here; 0: no translation
  /// Adds the server's address to the host again if it was removed. May be null.
  std::function<tl::expected<void, std::string>()> restore_address{};
};
/// Starts the server; called again after `retry` if it fails.
using starter = std::function<tl::expected<running_server, std::string>()>;

struct dns_state {
  static inline const char* name = "dns";
  using self_pointer = stateful<dns_state>*;
  explicit dns_state(self_pointer s) : self(s) {}

  void changed(const informer::update& u);
  void rebuild();
  void open();
  void announce_port();

  self_pointer self;
  dns_config config;
  starter start;
  running_server server;
  caf::actor proxy;
  events::node_condition unavailable{"ClusterDNSUnavailable"};
  api::object_table services, slices, namespaces;
  std::set<std::string> synced; ///< resources of which a first list came
  bool armed = false; ///< a timer for `rebuild` runs
  std::shared_ptr<const policies::services::dns_index> index;
};

/// Keeps the names of the cluster's DNS server like its services, endpoint slices and namespaces.
caf::behavior dns(dns_state::self_pointer self, directory::directory_actor directory, dns_config config, starter start);

/// The DNS of a node, below `parent`: listens on the DNS service's address, which it adds to the loopback interface.
/// It uses a free port, so that port 53 stays available to DNS servers of the host.
[[nodiscard]] caf::actor spawn_dns(caf::local_actor& parent, const environment_ptr& env,
                                   const directory::directory_actor& directory, const dns_config& config);

} // namespace troupe::actors::dns
