#pragma once
#include "actors/framework/base/client.hpp"
#include "actors/framework/directory/interface.hpp"
#include "policies/framework/components.hpp"
#include <atomic>
#include <caf/fwd.hpp>
#include <caf/timespan.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace troupe::actors::node_api {

/// Bounds of what one node may have under way.
struct node_api_config {
  std::size_t calls_max = 256;      ///< of the API; more get 429
  std::size_t reads_max = 64;       ///< lists and reads of one type that wait
  std::size_t watches_max = 8;      ///< of one type; one more ends the oldest
  std::size_t history_max = 1024;   ///< events of one type that a slow watch may fall behind
  std::uint32_t credit_max = 256;   ///< batches under way to one watch
  std::size_t page_bytes = 1 << 18; ///< A page of a list ends with the object that reaches this size.
  /// While the bodies of the calls have this size, only small calls, such as Lease renewals, are accepted.
  std::size_t call_bytes_max = 64 << 20;
  caf::timespan call_timeout{std::chrono::seconds(20)};
  caf::timespan read_timeout{std::chrono::seconds(4)};
  /// A removed component keeps its rights for this time, so that it can release its Lease.
  caf::timespan revoke_delay{std::chrono::seconds(5)};
};

/// The components whose rights a node has now. The node can send messages to the actors that read this value, so it is
/// not changed by a message.
using granted_components = std::shared_ptr<const std::atomic<policies::cluster::component_set>>;

/// Offers an actor to the node under a role. A null actor withdraws the offer.
using offer_function = std::function<void(const std::string& role, const caf::strong_actor_ptr& provider)>;

/// Responds with the serialized `types::type_set`.
using type_set_actor = caf::typed_actor<caf::replies_to<read_atom>::with<std::string>>;

class type_set_client : public basic_client<type_set_actor> {
public:
  using basic_client::basic_client;
  auto read() const { return request(read_atom::value); }
};

/// Spawns the node API for one linked node that has no API server. It offers the node what its components need, and
/// nothing else of this process (policies/framework/grants.hpp). `(components_atom, std::string)` sets the components.
/// The offered actors stop with it.
[[nodiscard]] caf::actor spawn_node_api(caf::actor_system& system, const directory::directory_actor& directory,
                                        const std::string& node, offer_function offer,
                                        const node_api_config& config = {});

} // namespace troupe::actors::node_api

namespace troupe::actors::roles {
/// The provider is replaced at each change of the types.
inline const typed_role<node_api::type_set_actor> type_set_source{"type_set"};
} // namespace troupe::actors::roles
