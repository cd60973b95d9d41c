#pragma once
#include "actors/apiserver/interface/extension.hpp"
#include "actors/framework/base/client.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/framework/identity.hpp"
#include <caf/typed_actor.hpp>
#include <optional>
#include <string>

namespace troupe::actors::join {

/// A request below "/troupe/v1/", without what only HTTP knows.
struct question {
  std::string method;
  std::string path;    ///< decoded, without the prefix: "join", "tokens/abc"
  std::string body;
  api::result<void> allowed = api::failure(api::unauthorized()); ///< what the chain of authorizers says of the sender
  std::optional<policies::cluster::node_identity> node; ///< whose certificate the sender showed
  std::string address; ///< where it comes from
};
/// An HTTP status code and a JSON document; a Status of meta/v1 where the code is 400 or more.
struct answer {
  int code = 200;
  std::string body;
};

/// Lets nodes into the cluster and takes them out. One on each API server host, directory role "registrar"; they
/// share nothing but the store.
///   GET    ca            the cluster's CA, the time and the version: for anybody, to be compared with a join string
///   POST   join          a node with a token becomes a member (policies/cluster/interface/join_messages.hpp)
///   POST   renew         a member, known by its certificate, says where it is and gets a new certificate
///   GET, POST, DELETE    tokens, tokens/<id>    for whom the authorizers allow it, as all below
///   GET, DELETE          nodes, nodes/<name>
///   GET, POST            components             lists and changes the placement
///   GET                  store                  members and state of the store
///   POST                 store/leader           hands the leadership over
///   POST                 store/voters           how many members shall vote
/// What is below "inspect/" and "chaos/" goes to the inspector (actors/diagnostics/inspector), "store/snapshot" to
/// actors/cluster/backup.
using registrar_actor = apiserver::extension_actor::extend<
    /// Always answered; failures are answers too. If none comes in time, nobody knows what has happened: it may be
    /// asked again.
    caf::replies_to<call_atom, shared<question>>::with<shared<answer>>,
    /// From the membership: whose certificates count no more.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// From the informer of nodes: who deletes a Node takes the node out.
    caf::reacts_to<changed_atom, shared<informer::update>>>;

} // namespace troupe::actors::join

// Questions never leave the process.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::join::question>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::join::answer>)

namespace troupe::actors::join {

class registrar_client : public basic_client<registrar_actor> {
public:
  using basic_client::basic_client;
  response_of<shared<answer>> call(shared<question> query) const { return request(call_atom::value, std::move(query)); }
};

} // namespace troupe::actors::join

namespace troupe::actors::roles {
inline const typed_role<join::registrar_actor> registrar{"registrar"};
} // namespace troupe::actors::roles
