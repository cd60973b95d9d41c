#include "actors/cluster/link/wire_types.hpp"
#include "actors/cluster/interface/links.hpp"
#include "actors/cluster/link/tracing_broker.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/health/notices.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "actors/framework/streams/interface.hpp"
#include "actors/framework/types/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include "actors/metrics/interface/interface.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/peer.hpp"
#include "actors/store/interface/shards.hpp"
#include "actors/store/interface/view.hpp"
#include "storage/raft/messages.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <typeindex>

// Released names and encodings must not change, because hosts of different versions share a cluster. Before you move a
// type to `add_wire_types`, check each actor that a worker can address. If workers send the type, also add its layout
// to worker_payload.cpp, or the link drops the message.
//
// Some encodings differ from the local message:
// - `informer::update` has the changes, but not the shared table of all objects.
// - `types::type_set` has the CRDs and APIServices. The receiver adds them to its own built-in types, of which it
//   disables those that the sender does not list. The node API sends this encoding as a string, so it may only grow at
//   its end.
// - `store::shard_view` has the entire state of the shard, which the receiver holds in memory.

namespace troupe::actors::link {

void configure(caf::actor_system_config& config, const middleman_config& settings) {
  config.load<tracing_middleman<caf::io::network::default_multiplexer>>();
  config.set("middleman.workers", std::size_t{0}); // Messages are decoded by the thread that reads them.
  config.set("middleman.heartbeat-interval", caf::timespan{settings.heartbeat});
  // CAF counts whole messages, so a large one over a slow line is silence to it; the endpoint counts bytes.
  config.set("middleman.connection-timeout", caf::timespan{0});
  add_wire_types(config);
}

namespace {

/// CAF's `add_message_type` adds vectors and streams of the type as well: nobody sends them, and they are two thirds of
/// the code.
template <class T> void add(caf::actor_system_config& c, const char* name) {
  const std::type_index type(typeid(T));
  c.type_names_by_rtti.emplace(type, name);
  c.value_factories_by_name.emplace(name, &caf::make_type_erased_value<T>);
  c.value_factories_by_rtti.emplace(type, &caf::make_type_erased_value<T>);
}

void add_store(caf::actor_system_config& c) {
  add<shared<store::mvcc::txn_request>>(c, "troupe/txn");
  add<shared<store::mvcc::txn_response>>(c, "troupe/txn_answer");
  add<shared<store::mvcc::range_request>>(c, "troupe/range");
  add<shared<store::mvcc::range_response>>(c, "troupe/range_answer");
  add<shared<store::watch_request>>(c, "troupe/watch");
  add<shared<store::event_batch>>(c, "troupe/events");
  add<shared<store::command_request>>(c, "troupe/command");
  add<shared<store::command_response>>(c, "troupe/command_answer");
  add<shared<storage::raft::envelope>>(c, "troupe/raft");
  add<store::store_status>(c, "troupe/store_status");
  add<shared<store::snapshot_piece>>(c, "troupe/snapshot_piece");
  add<shared<store::lease_renewal>>(c, "troupe/lease_renewal");
  add<store::subscriber_actor>(c, "troupe/subscriber");
}

} // namespace

void add_wire_types(caf::actor_system_config& c) {
  add_store(c);
  add<object_handle>(c, "troupe/object");
  add<shared<apiserver::call>>(c, "troupe/call");
  add<shared<apiserver::reply>>(c, "troupe/reply");
  add<shared<watch_cache::list_query>>(c, "troupe/list_query");
  add<shared<watch_cache::list_result>>(c, "troupe/list_result");
  add<shared<watch_cache::watch_query>>(c, "troupe/watch_query");
  add<shared<watch_cache::event_batch>>(c, "troupe/event_batch");
  add<shared<streams::request>>(c, "troupe/stream");
  add<streams::channel>(c, "troupe/channel");
  add<shared<node_list>>(c, "troupe/roster");
  add<std::vector<link_view>>(c, "troupe/link_views");
  add<shared<std::vector<std::string>>>(c, "troupe/node_names");
  add<shared<metrics::figures>>(c, "troupe/node_metrics");
  add<health::notice_change>(c, "troupe/notice");
}

void add_component_types(caf::actor_system_config& c) {
  add<shared<informer::update>>(c, "troupe/informer_update");
  add<shared<events::report>>(c, "troupe/event_report");
  add<types::type_set>(c, "troupe/type_set");
  add<shared<shards::shard_map>>(c, "troupe/shard_map");
  add<shared<shards::shards_status>>(c, "troupe/shards_status");
  add<store::shard_view>(c, "troupe/shard_view");
}

} // namespace troupe::actors::link
