#pragma once
#include "actors/apiserver/node_api/filtered_cache.hpp"

namespace troupe::actors::node_api {

/// Spawns an actor, linked to `parent`, that lets one node use the watch cache of a type within the node's limits. The
/// events come straight from that cache and carry the store's revisions, so a watch can resume on any API server.
[[nodiscard]] watch_cache::watch_cache_actor spawn_whole_cache(caf::local_actor& parent,
                                                               const filtered_cache_config& config,
                                                               const directory::directory_actor& directory);

} // namespace troupe::actors::node_api
