#pragma once
#include "actors/cloud_controller/interface.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/cloud_controller/load_balancer/address_book.hpp"

namespace troupe::actors::load_balancer {

/// Follows Services and the ports of Gateways.
using builtin_provider_actor = informer::follower_actor::extend_with<cloud::provider_actor>::extend<
    /// The members of the cluster have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

struct provider_state {
  static inline const char* name = "builtin_provider";
  using self_pointer = stateful<provider_state, builtin_provider_actor::base>*;
  explicit provider_state(self_pointer s) : self(s) {}

  void changed(const informer::update& u);
  void gateways_changed(const informer::update& u);
  void members_changed(const node_list& members);
  [[nodiscard]] api::json::object answer(std::string_view operation, const std::string& document);
  /// Takes up its role when it knows enough, and tells the controller who is to ask again.
  void tell();

  self_pointer self;
  directory::directory_actor directory;
  policies::load_balancer::address_book book;
  api::object_table services, served;
  caf::actor controller;
  bool knows_services = false, knows_members = false, offered = false;
};

/// The provider of clusters without a cloud (`cloud::provider_actor`): gives Services addresses of the pool, or where
/// that is empty those of the nodes. It has no timer.
builtin_provider_actor::behavior_type provider(provider_state::self_pointer self,
                                               const directory::directory_actor& directory,
                                               policies::load_balancer::address_pool pool);

} // namespace troupe::actors::load_balancer
