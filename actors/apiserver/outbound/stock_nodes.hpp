#pragma once
#include "actors/apiserver/outbound/kubelet_client.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "policies/api/time.hpp"
#include "policies/text/error.hpp"
#include <map>

namespace troupe::actors::outbound {

struct stock_nodes_config {
  reloadable<std::string> authority_pem; ///< The cluster's CA
  /// Returns a client certificate for a signing request. Both are PEM.
  std::function<error_or<std::string>(const std::string& request, api::duration lifetime)> sign;
  /// This host's Node can appear before its member record. An adapter would then displace its kubelet for good.
  std::string own_node{};
};

using stock_nodes_actor = caf::typed_actor<
    /// Nodes have changed.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// The members of the cluster have changed.
    caf::reacts_to<nodes_atom, shared<node_list>>>;

struct stock_nodes_state {
  static inline const char* name = "stock_nodes";
  using self_pointer = stateful<stock_nodes_state, stock_nodes_actor::base>*;
  explicit stock_nodes_state(self_pointer s) : self(s) {}
  ~stock_nodes_state();

  struct adapter {
    kubelet_endpoint endpoint;
    kubelet::kubelet_actor handle;
  };
  struct tls_contexts {
    net::tls::context verifying, insecure;
  };

  void reconcile(const std::string& node);
  void reconcile_all();
  /// Issues the client certificate if there is none. Returns null on failure.
  const tls_contexts* credentials();

  self_pointer self;
  directory::directory_actor directory;
  stock_nodes_config config;
  api::object_table nodes;
  shared<node_list> members; ///< Null until the membership has reported
  std::map<std::string, adapter> adapters;
  // These exist only once the cluster has a stock node.
  std::shared_ptr<net::http::loop> io;
  std::optional<tls_contexts> tls;
};

/// Runs a `stock_kubelet` for each Node that is not a Troupe node, and offers it as "kubelet/<node>".
stock_nodes_actor::behavior_type stock_nodes(stock_nodes_state::self_pointer self,
                                             const directory::directory_actor& directory, stock_nodes_config config);

} // namespace troupe::actors::outbound
