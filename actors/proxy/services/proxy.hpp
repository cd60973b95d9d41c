#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/events/node_conditions.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/informer/pending_causes.hpp"
#include "actors/proxy/interface/service_proxy.hpp"
#include "actors/proxy/services/health_ports.hpp"
#include "actors/proxy/services/messages.hpp"
#include "actors/proxy/services/proxy_status.hpp"
#include "actors/proxy/sync_loop.hpp"
#include "policies/api/object_table.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/proxy/services/outlying_addresses.hpp"
#include "policies/proxy/services/route_table.hpp"

namespace troupe::actors::proxy {

/// Follows Services, EndpointSlices and Nodes.
using proxy_actor = informer::follower_actor::extend_with<service_proxy_actor>;

struct proxy_state {
  static inline const char* name = "proxy";
  using self_pointer = stateful<proxy_state, proxy_actor::base>*;
  explicit proxy_state(self_pointer s) : self(s) {}

  void changed(const informer::update& u);
  void members_changed(const node_list& now);
  void dns_port_changed(std::uint16_t port);
  void settle();
  void flush();
  void write(bool replace);
  void failed(const caf::error& e);
  void check();
  void update_fallback_address();

  self_pointer self;
  environment_ptr env;
  proxy_config config;
  kernel_actor kernel;
  events::recorder_actor recorder;
  events::node_condition unavailable{"ServiceProxyUnavailable"};
  api::object_table services, slices, nodes;
  std::string local_node; ///< the Node whose pods run on this machine; empty if there is none
  std::string local_zone;
  bool local_dns = false; ///< this process has a DNS server
  std::optional<text::ip_address> fallback_address; ///< See `routes_view`.
  node_list members;                                ///< includes control-plane nodes that have no Node object
  std::set<text::ip_address> host_addresses;
  policies::services::reserved_addresses reserved;
  policies::services::node_port_index node_ports;
  bool reserved_stale = true; ///< `nodes` or `members` have changed since `reserved` was computed
  std::map<api::object_key, std::map<std::string, std::string>> problems; ///< those that already have an event
  events::reminder reminder;
  bool services_synced = false, slices_synced = false, nodes_synced = false;
  std::map<api::object_key, std::set<api::object_key>> slices_of; ///< by service; without those labelled as headless
  std::set<api::object_key> dirty; ///< services whose rules may have changed
  tracing::batch_causes causes;
  policies::services::route_table routes;
  policies::services::outlying_addresses outlying;
  std::set<policies::services::ip_address> outlying_taken; ///< what the kernel was told of them
  health_ports health;
  std::unique_ptr<proxy_status> status;
  bool known = false;   ///< the kernel holds what `routes` says was taken
  sync_loop loop{self->core(), [this] { flush(); }};
  actor_timer check_timer{self->core(), "check", [this] { check(); }};

private:
  void nodes_changed(const informer::update& u);
  void update_local_node();
  void update_reserved();
  std::size_t plan_service(const api::object_key& key);
  void serve_health_check(const api::object_key& key, std::optional<policies::services::health_check> check,
                          std::map<std::string, std::string>& warnings);
  void update_host_addresses();
  void report_problems(const api::object_key& key);
  void touch_service(const informer::change& c);
  void touch_slice(const informer::change& c);
};

/// Keeps the kernel's rules for services like the cluster's services and endpoint slices. Provides `service_proxy`.
proxy_actor::behavior_type proxy(proxy_state::self_pointer self, environment_ptr env,
                                 directory::directory_actor directory, proxy_config config, kernel_actor kernel);

/// The proxy of a node with its kernel actor, below `parent`. Both end together.
[[nodiscard]] proxy_actor spawn_proxy(caf::local_actor& parent, const environment_ptr& env,
                                      const directory::directory_actor& directory, const proxy_config& config);

} // namespace troupe::actors::proxy
