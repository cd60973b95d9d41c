#pragma once
#include "actors/apiserver/node_api/filtered_cache.hpp"
#include "actors/apiserver/node_api/relays.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/memory.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::node_api {

/// What a worker node sees as a watch cache. Looks at what comes from the node before a filtered cache gets it:
/// arguments that are missing, subscribers that live elsewhere (a node must not make others receive its events), and
/// messages that are none of a reader's are refused.
struct cache_proxy_state {
  static inline const char* name = "cache_proxy";
  using self_pointer = stateful<cache_proxy_state, watch_cache::paged_cache_actor::base>*;
  explicit cache_proxy_state(self_pointer s) : self(s) {}
  [[nodiscard]] relayed_cache_client cache() const { return {self->core(), behind, timeout}; }
  /// Whether the subscriber lives where the message comes from.
  [[nodiscard]] bool belongs_to_sender(const caf::actor& subscriber) const;
  using list_ptr = shared<watch_cache::list_result>;
  task<object_handle> read(api::object_key key, std::int64_t at_least);
  task<list_ptr> list(shared<watch_cache::list_query> query);
  task<list_ptr> list_page(std::uint64_t position);
  task<std::int64_t> watch(shared<watch_cache::watch_query> query, caf::actor subscriber);
  /// Counts a request while the result exists. Throws if the node has too many, or if the key is too long. The link
  /// measures only this actor's mailbox, so this limits the mailbox of the cache behind it.
  [[nodiscard]] std::shared_ptr<const bool> begin_request(std::string_view ns, std::string_view object) const;
  /// Remembers the sender of the current request as `process`.
  void note_sender();
  /// Waits until the link has no backlog, and loads the bodies of partial items.
  task<list_ptr> complete(list_ptr found);

  self_pointer self;
  watch_cache::watch_cache_actor behind;
  directory::directory_actor directory;
  std::string type;
  bool has_store_revisions = false; ///< A filtered cache has its own numbers.
  caf::timespan timeout{0};
  std::size_t page_bytes = 0;
  node_api_config limits;
  caf::node_id process;
  std::size_t delayed = 0;                                                    ///< Responses that wait for the link
  shared<watch_cache::list_result> paged;                                     ///< The list that the node is reading
  std::shared_ptr<const bool> open_requests = std::make_shared<const bool>(); ///< Each request has a copy.
};

/// `cache_proxy(self, config, directory)`. Makes its filtered or whole cache; both end together.
watch_cache::paged_cache_actor::behavior_type
cache_proxy(cache_proxy_state::self_pointer self, filtered_cache_config config, directory::directory_actor directory);

/// What a worker node sees as the API server.
struct api_proxy_state {
  static inline const char* name = "api_proxy";
  using self_pointer = stateful<api_proxy_state, apiserver::apiserver_actor::base>*;
  using answer = response_promise<shared<apiserver::reply>>;
  explicit api_proxy_state(self_pointer s) : self(s) {}
  caf::result<shared<apiserver::reply>> pass(const shared<apiserver::call>& given);
  task<> find_api(shared<apiserver::call> c, answer promise);
  void forward(const shared<apiserver::call>& c, answer promise);
  void finish(const apiserver::call& finished, answer& promise, shared<apiserver::reply> r);

  self_pointer self;
  std::string node;
  granted_components granted;
  node_api_config limits;
  directory::directory_actor directory;
  apiserver::apiserver_actor api; ///< null until the first call, and after the end of the one before
  std::size_t under_way = 0, body_bytes = 0;
  memory_account memory{"node_requests"};
};

/// Gives each call an identity that the node may have, and bounds the calls under way.
apiserver::apiserver_actor::behavior_type api_proxy(api_proxy_state::self_pointer self, std::string node,
                                                    granted_components granted, node_api_config limits,
                                                    directory::directory_actor directory);

} // namespace troupe::actors::node_api
