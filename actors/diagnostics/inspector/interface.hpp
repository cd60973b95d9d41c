#pragma once
#include "actors/apiserver/interface/extension.hpp"
#include "actors/framework/directory/nodes.hpp"
#include <caf/typed_actor.hpp>
#include <string>

namespace troupe::actors::inspector {

/// Shows what happens in its process to people, and on a control-plane node what happens in all of them.
///   GET    inspect/actors[?all=true][&node=<name>]    a sample of all actors of each node
///   GET    inspect/actors/<id>?node=<name>            all that is known of one, and its state
///   GET    inspect/flows[?by=<level>][&node=<name>]   message rates between actors, and round trips of links
///   GET    inspect/store[?node=<name>]                each node's member of each shard
///   GET    inspect/memory[?node=<name>]               the memory of each node, by owner and resource type
///   GET    inspect/problems[?node=<name>]             the health problems of each node
///   GET    inspect/history[?minutes=<n>][&node=<name>]  CPU, memory, requests and latencies of the last hours
///   GET    inspect/steps?objects=<type>/[<ns>/]<name>,…  what each process has noted of these objects lately
///   GET    inspect/why?object=<type>/<name>[&namespace=<ns>]     what blocks an object; control-plane nodes only
///   GET    inspect/why[?namespace=<ns>|?allNamespaces=true]      all problems there; likewise
///   GET    inspect/failures[?namespace=<ns>[&pod=<name>]]  failed lookups, requests and connections; needs pods/log
///   GET    inspect/follow?object=<type>/<name>[&namespace=<ns>]  its way through the cluster; likewise
///   POST   inspect/actors/<id>/restart?node=<name>    ends an actor that its supervisor makes again
///   POST   inspect/actors/<id>/pause?node=<name>[&seconds=<n>]  holds its messages for so long
///   POST   inspect/actors/<id>/resume?node=<name>     lets it go on before
///   POST   inspect/actors/<id>/drain?node=<name>[&end=true]
///          takes messages out of its mailbox; the same again: what was taken out since, until it is over
///   POST   inspect/trace?session=<name>[&node=][&actor=<id>][&role=][&type=][&object=][&limit=<messages/s>][&end=true]
///          begins a trace of messages; the same again: what it has found since
///   POST   inspect/snapshot[?shard=<n>][&node=<name>]
///          makes the state of members of the store durable and cuts their logs
///   POST   inspect/log-level?level=<level>[&node=]    of each process
///   GET    chaos/faults[?node=<name>]                 faults that are under way on purpose
///   POST   chaos/faults?node=<name>&fault=<kind>&for=<ms>[&other=<names>][&by=<ms>][&actor=<kind>]  begins one
///   POST   chaos/begin?order=<JSON>[&node=<name>]     begins a fault that hits a pod, an API client or a webhook
///   POST   chaos/end?id=<ID of the order>             ends it
///   POST   chaos/heal[?node=<name>]                   ends them
/// Paths below upgrade/ belong to `troupe upgrade`, and are served only through an API server.
/// The same answers, but for chaos, come from the node's own port (`window`), without an API server, and there by
/// certificates alone. All of it is for whom the authorizers allow it, and leaves a line in the log that says who has
/// asked; what changes something leaves an Event about the node as well.
using inspector_actor = apiserver::extension_actor::extend<
    /// The same from somebody who has come to this node's own port, and whether he may ask about other nodes as well.
    caf::reacts_to<http_atom, apiserver::http_exchange_ptr, apiserver::user, bool>,
    /// A question of another node's inspector as a JSON object, answered by one: `{"what": "actors", "all": true}`.
    /// Never fails: what is wrong stands in "error".
    caf::replies_to<call_atom, std::string>::with<std::string>,
    /// From the membership: who belongs to the cluster.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// From the directory: a role of this process.
    caf::reacts_to<offer_atom, std::string, caf::strong_actor_ptr>>;

} // namespace troupe::actors::inspector

namespace troupe::actors::roles {
inline auto inspector_of(std::uint64_t node) {
  return typed_role<inspector::inspector_actor>("inspector/" + std::to_string(node));
}
} // namespace troupe::actors::roles
