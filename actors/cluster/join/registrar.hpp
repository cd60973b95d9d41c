#pragma once
#include "actors/apiserver/interface/removed_nodes.hpp"
#include "actors/cluster/join/messages.hpp"
#include "actors/cluster/join/registry.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/stores.hpp"
#include "actors/store/interface/values.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/cluster/join/departure.hpp"
#include "policies/cluster/join/failures.hpp"
#include "policies/cluster/join/messages.hpp"
#include "policies/cluster/join/placement_change.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <map>

namespace troupe::actors::join {

struct registrar_config {
  std::uint64_t node_id = 1;                   ///< of this process; its address comes first in join strings
  net::certificates::credential authority;     ///< the cluster's CA
  std::string trusted_authorities;             ///< The content of ca.crt
  std::string authority_key_pem;               ///< The content of ca.key, for API server hosts
  std::string service_account_key_pem;         ///< for API server hosts
  policies::cluster::key_version key_version;  ///< Of these files
  policies::joining::cluster_settings settings;
  std::vector<std::string> api_addresses;      ///< Those in the API server's certificate
  std::string program;                         ///< version
  shards::cipher_ptr cipher;                   ///< for values of the store; null: none are encrypted
  std::chrono::seconds certificate_life{std::chrono::hours(24 * 365)};
  std::shared_ptr<apiserver::removed_nodes> removed; ///< kept by this actor; null: nobody needs it
  caf::timespan timeout{std::chrono::seconds(5)};
  /// From the removal of a record to that of the Node: until then all links to the node are cut, and its kubelet can
  /// not make the object again.
  caf::timespan removal_delay{std::chrono::milliseconds(300)};
  /// So long a control-plane node that is taken out may need to give its vote away, and so often that is looked at.
  caf::timespan vote_patience{std::chrono::seconds(30)}, vote_interval{std::chrono::milliseconds(100)};
};

struct registrar_state {
  static inline const char* name = "registrar";
  using self_pointer = stateful<registrar_state, registrar_actor::base>*;
  explicit registrar_state(self_pointer s) : self(s) {}

  /// One question in progress: read the registry, decide, write; from the start again if somebody else was faster.
  struct job {
    question what;
    std::function<void(answer)> done; ///< to be called once
    int attempts = 0;
    bool stale = false;               ///< what this process knows is enough, also without a majority of the store
    std::optional<caf::actor_clock::time_point> until; ///< of a removal that waits
    bool led = false;                 ///< for it this process was to take the leadership over
    std::optional<std::vector<api::object_ptr>> node_objects; ///< Of a join, once they have been listed
    std::function<void(const std::shared_ptr<job>&, const registry&)> decide;
  };
  using job_ptr = std::shared_ptr<job>;
  using decision = std::function<void(const job_ptr&, const registry&)>;

  // registrar.cpp
  void ask(const question& q, std::function<void(answer)> done);
  void start(const job_ptr& j, decision decide);
  void load(const job_ptr& j);
  void commit(const job_ptr& j, store::mvcc::txn_request txn, std::function<void()> then);
  void later(caf::timespan delay, std::function<void()> what);
  [[nodiscard]] std::int64_t now() const;

  // members.cpp
  void authority(const job_ptr& j);
  void join(const job_ptr& j);
  void list_node_objects(const job_ptr& j);
  void judge_join(const job_ptr& j, const policies::joining::join_request& r, const registry& all);
  void renew(const job_ptr& j);
  void judge_renewal(const job_ptr& j, const policies::joining::renew_request& r, const registry& all);
  [[nodiscard]] api::result<std::string> sign(const policies::cluster::node_record& node, const registry& all,
                                              const net::certificates::key& holder) const;

  // tokens.cpp
  void list_tokens(const job_ptr& j, const registry& all);
  void create_token(const job_ptr& j);
  void make_token(const job_ptr& j, const policies::joining::token_wish& wish, const registry& all);
  void delete_token(const job_ptr& j, const std::string& id);

  // components.cpp
  void list_components(const job_ptr& j, const registry& all);
  void change_components(const job_ptr& j);

  // store.cpp
  void show_store(const job_ptr& j, const registry& all);
  void transfer_leadership(const job_ptr& j, const registry& all);
  void want_voters(const job_ptr& j, const registry& all);
  /// The store does not answer: says which members are missing if that is why.
  void explain(const job_ptr& j, const caf::error& e);
  /// Since when a node's member of the store can't be reached from here; 0: it can.
  [[nodiscard]] std::int64_t away_since(std::uint64_t node) const;
  /// Returns this node and those whose member of the store is reachable.
  [[nodiscard]] std::set<std::uint64_t> reachable_nodes() const;

  // check.cpp
  void check_store(const job_ptr& j, const registry& all);
  using on_sum = std::function<void(const caf::expected<shared<store::command_response>>&)>;
  void sum_up(std::uint32_t shard, std::uint64_t member, std::int64_t revision, on_sum then);

  // shards.cpp
  void ask_shards(const job_ptr& j);
  void show_shards(const job_ptr& j);
  using map_change = std::function<tl::expected<policies::cluster::shard_map, std::string>(policies::cluster::shard_map,
                                                                                           const registry&)>;
  using map_decision = std::function<void(const job_ptr&, const registry&, const shards::stored_map&)>;
  /// As `start`, but also reads the shard map.
  void start_with_map(const job_ptr& j, map_decision decide);
  void change_shards(const job_ptr& j, map_change change);

  // encryption.cpp
  void ask_encryption(const job_ptr& j);
  /// Without a change it tells what there is.
  void change_encryption(const job_ptr& j,
                         std::function<policies::cluster::shard_map(policies::cluster::shard_map)> change);
  void renew_values(const job_ptr& j, const api::json::object& body);
  struct renewal_step {
    shared<policies::cluster::shard_map> map;
    std::string type, after;
    bool write;
    store::store_actor in;
  };
  void renew_some(const job_ptr& j, const renewal_step& what);

  // keys.cpp
  void ask_keys(const job_ptr& j);

  // nodes.cpp
  void list_nodes(const job_ptr& j, const registry& all);
  void nodes_changed(const shared<node_list>& now);
  void nodes_changed(const informer::update& update);
  /// The API objects of a node that is a member no more.
  void remove_objects(const std::string& node);
  void delete_objects(const std::string& node, std::function<void(std::string)> then);

  // departures.cpp
  using node_entry = registry::entry<policies::cluster::node_record>;
  void remove_node(const job_ptr& j, const std::string& node);
  /// Waits until the node has no vote in any shard, and calls `then` with a fresh registry. `then` must commit the
  /// node's record with `leaving = 0`. If the store cannot do without the node, this fails the job instead.
  void release_store(const job_ptr& j, const node_entry& node, decision then);
  /// Calls `then` if no shard has the node as a member. Otherwise, it runs the job again after a while, or fails it.
  void await_former_member(const job_ptr& j, const policies::cluster::node_record& node, std::function<void()> then);
  void look_at_votes(const std::function<void(std::vector<policies::joining::shard_votes>)>& then);
  void hand_over_store(const job_ptr& j, const node_entry& node, const registry& all, bool stays,
                       std::function<void()> then);
  void await_vote(const job_ptr& j, const node_entry& node);
  void take_lead(const job_ptr& j);
  void keep_node(const job_ptr& j, const node_entry& node, const policies::joining::departure& verdict, bool stays);
  void mind_mark(const policies::cluster::node_record& node);
  void mark_removed(const job_ptr& j, const node_entry& node);
  void finish_removal(const job_ptr& j, const policies::cluster::node_record& node);

  self_pointer self;
  registrar_config config;
  environment_ptr env;
  net::certificates::random_source random;
  directory::directory_actor directory;
  store::store_actor store;           ///< null while there is none
  shards::shards_actor shards;        ///< null while there is none
  apiserver::apiserver_actor api;     ///< null while there is none
  apiserver::extension_actor inspector; ///< answers what is below "inspect/"; null while there is none
  apiserver::extension_actor backup;    ///< answers "store/snapshot"; null while there is none
  policies::joining::failure_limit failures;
  std::multimap<std::string, std::function<void(answer)>> removals; ///< who waits for the end of a node's objects
  shared<node_list> nodes;                                          ///< null before it is known
  std::map<std::uint64_t, std::int64_t> away;    ///< other members of the store: `away_since`
  std::map<std::uint64_t, std::int64_t> marks;   ///< `leaving` of each node, as the membership had it last
  std::map<std::uint64_t, std::function<void()>> timers;
  std::uint64_t last_timer = 0;
};

/// The stored type that a user means by "pods", "leases" or "leases.coordination.k8s.io"; empty if there is none.
[[nodiscard]] std::string stored_type(const policies::schema::registry& types, std::string_view wanted);
[[nodiscard]] answer refusal(const api::status& s);
[[nodiscard]] answer refusal(const caf::error& e);

/// `registrar(self, env, directory, config, random)`.
registrar_actor::behavior_type registrar(registrar_state::self_pointer self, environment_ptr env,
                                         directory::directory_actor directory, registrar_config config,
                                         net::certificates::random_source random);

} // namespace troupe::actors::join
