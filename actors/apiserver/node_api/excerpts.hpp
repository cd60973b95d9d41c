#pragma once
#include "actors/framework/directory/interface.hpp"
#include "policies/api/resource.hpp"
#include <vector>

/// Types that exist for nodes alone. Their objects are what a node needs of objects that it must not read:
///
///   podpeers          labels, address and named ports of all pods, while the cluster has a network policy
///   servedingresses   the ingresses of our classes, each with the certificates and keys that it names; among
///                     them our Gateways with their routes (policies/proxy/gateway/served_gateway.hpp)
namespace troupe::actors::node_api {

[[nodiscard]] const std::vector<api::group_resource>& excerpt_types();
[[nodiscard]] bool is_excerpt(const api::group_resource& type);

/// One for each of these types in a control-plane process. It makes the objects from those of other informers, and
/// plays the type's informer (`informer::dated_informer_actor`). The revision of such an object is a checksum of its
/// content: the same in every process, and another one after each change, whichever source it came from.
[[nodiscard]] caf::actor spawn_excerpts(caf::local_actor& parent, const directory::directory_actor& directory,
                                        const api::group_resource& type);

} // namespace troupe::actors::node_api
