#pragma once
#include "actors/apiserver/addresses.hpp"
#include "actors/apiserver/admission/admitters.hpp"
#include "actors/apiserver/auth/references.hpp"
#include "actors/apiserver/auth/access.hpp"
#include "actors/apiserver/auth/authorize.hpp"
#include "actors/apiserver/auth/providers.hpp"
#include "actors/apiserver/cache_follower.hpp"
#include "actors/apiserver/context.hpp"
#include "actors/apiserver/handlers/view.hpp"
#include "actors/apiserver/http.hpp"
#include "actors/apiserver/interface/extension.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/outbound/interface.hpp"
#include "actors/apiserver/request_meter.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include "actors/metrics/interface/interface.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/framework/queueing/serial_queues.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <map>

namespace troupe::actors::apiserver {

namespace authorization = policies::authorization;

/// A worker with everything that reaches it from inside the process.
using worker_actor = apiserver_actor::extend<
    /// One HTTP request; answered through its responder.
    caf::reacts_to<http_atom, http_exchange_ptr>,
    /// From the informers that feed admission and authorization.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// From the shards actor.
    caf::reacts_to<changed_atom, shared<shards::shard_map>>,
    /// Its own timer: tries an operation again.
    caf::reacts_to<retry_atom, std::uint64_t>>;

/// What a worker knows, and the way of an operation through it. What becomes of one is in verbs.hpp and write.hpp.
struct worker_state {
  static inline const char* name = "apiserver";
  using self_pointer = stateful<worker_state, worker_actor::base>*;
  explicit worker_state(self_pointer s) : self(s) {}

  void handle(const http_exchange_ptr& x); ///< answer.cpp

  // behavior.cpp
  void watch(http_call c, const http_exchange_ptr& x);
  void connect(http_call c, const policies::schema::descriptor_ptr& type, const http_exchange_ptr& x);
  /// The store and what every request may need are there, and it is known who may do what.
  [[nodiscard]] bool ready() const;

  // access.cpp
  [[nodiscard]] authorization::authorization_view rights() const { return {&access.roles, &references.graph}; }
  /// 403 unless the authorizers allow it; 503 for a refusal before all roles are known.
  [[nodiscard]] api::result<void> allow(const authorization::attributes& wanted) const;
  /// The same, with the authorization webhook as the last of them.
  void decide(const authorization::attributes& wanted, const user& who,
              const std::function<void(api::result<void>)>& then);

  // execute.cpp
  void execute(shared<call> what, std::function<void(reply)> done, bool advise = false, audit::trail_ptr trail = {},
               std::function<void()> steps_aside = {});
  void start(const operation_ptr& op);
  /// It waits for a webhook, and others shall not wait for it.
  void step_aside(const operation_ptr& op);
  /// Goes on when it is its turn again.
  void step_back(const operation_ptr& op, std::function<void()> then);
  void finish(const operation_ptr& op, reply r);
  void fail(const operation_ptr& op, const api::status& s) { finish(op, failed(s)); }
  void fail(const operation_ptr& op, const caf::error& e);
  void after(caf::timespan delay, std::function<void()> then);
  void retry(std::uint64_t ticket);
  void follow_cache(const std::string& type);

  // read.cpp
  using on_object = std::function<void(object_handle)>;
  void fetch(const operation_ptr& op, const api::group_resource& type, const api::object_key& key,
             std::int64_t at_least, on_object then);
  /// The current version of the operation's object; answers 404 by itself where there is none.
  void fetch_current(const operation_ptr& op, on_object then);

  // remote.cpp
  void call_out(outbound::call what, std::function<void(const outbound::answer&)> then);

  // shards.cpp
  void map_changed(const shared<shards::shard_map>& map);
  [[nodiscard]] std::uint32_t shard_of(const api::group_resource& type) const;
  [[nodiscard]] store::store_actor store_of(const api::group_resource& type) const; ///< null while there is none

  self_pointer self;
  context_ptr context;
  random_source random;
  policies::strategy::random_source draw;
  store::store_actor store;          ///< shard 0
  shards::stores members;
  shared<shards::shard_map> map;     ///< null while it is not known: what is not in shard 0 is refused there
  extension_actor registrar; ///< answers for joining and membership; null while there is none in this process
  request_meter meter;
  metrics::metrics_actor measures; ///< null while there is none in this process
  std::map<std::string, watch_cache::watch_cache_actor> caches; ///< by type.text()
  cache_follower follower;
  outbound::outbound_actor outside; ///< null while there is none
  admission_view view;
  admitter_view hooks;
  flow_gate gate;
  provider_client providers;
  reference_view references;
  access_view access;
  address_table addresses;
  policies::queueing::serial_queues<std::function<void()>> charging; ///< by namespace
  policies::queueing::serial_queues<operation_ptr> queues;           ///< by order key
  std::map<std::uint64_t, std::function<void()>> sleeping; ///< wait for their next try
  std::uint64_t tickets = 0, in_progress = 0;
  directory::directory_actor directory;
};

/// What the authorizers are asked about a request below "/troupe/v1/".
[[nodiscard]] api::result<authorization::attributes> attributes_of_extension(const http_exchange& x, const user& who);

/// `unknown`: the objects cannot be read, as just after a start. A 401 would make clients throw a good token away.
enum class token_state { valid, ended, unknown };
[[nodiscard]] api::status token_unknown();

/// Whether the account and the object that the token is bound to are still those that it was issued for.
void check_token(worker_state& w, const token_identity& token, std::function<void(token_state)> then);

worker_actor::behavior_type worker(worker_state::self_pointer self, context_ptr context,
                                   directory::directory_actor directory);

} // namespace troupe::actors::apiserver
