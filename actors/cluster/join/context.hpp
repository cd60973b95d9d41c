#pragma once
#include "actors/apiserver/interface/removed_nodes.hpp"
#include "actors/cluster/join/messages.hpp"
#include "actors/cluster/join/registry.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/stores.hpp"
#include "actors/store/interface/values.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <set>

// What all operations of the registrar share: its configuration, its clients and access to the registry.
namespace troupe::actors::join {

struct registrar_keys {
  net::certificates::credential authority{};    ///< The CA that signs
  std::string trusted_authorities{};            ///< The content of ca.crt
  std::string authority_key_pem{};              ///< The content of ca.key, for API server hosts
  std::string service_account_key_pem{};        ///< For API server hosts
  policies::cluster::key_version key_version{}; ///< Of these files
  std::vector<std::string> successions{};       ///< From the keyring
  bool rotation_canceled = false;               ///< From the keyring
};

struct registrar_config : registrar_keys {
  std::function<registrar_keys()> current_keys{}; ///< If set, it replaces the keys before each request.
  bool takes_backups = false;                     ///< The host has a backup schedule.
  std::uint64_t node_id = 1;                      ///< of this process; its address comes first in join strings
  policies::joining::cluster_settings settings;
  std::vector<std::string> api_addresses; ///< Those in the API server's certificate
  std::string program;                    ///< version
  shards::cipher_ptr cipher;              ///< for values of the store; null: none are encrypted
  std::chrono::seconds certificate_life{std::chrono::hours(24 * 365)};
  std::shared_ptr<apiserver::removed_nodes> removed; ///< kept by this actor; null: nobody needs it
  caf::timespan timeout{std::chrono::seconds(5)};
  /// From the removal of a record to that of the Node: until then all links to the node are cut, and its kubelet can
  /// not make the object again.
  caf::timespan removal_delay{std::chrono::milliseconds(300)};
  /// So long a control-plane node that is taken out may need to give its vote away, and so often that is looked at.
  caf::timespan vote_patience{std::chrono::seconds(30)}, vote_interval{std::chrono::milliseconds(100)};
  /// If set, all other discovery tokens are rejected. It is empty while discovery is off on this host.
  std::optional<std::string> discovery_token_id{};
};

/// Tracks which members of shard 0 this process can reach.
class store_reachability {
public:
  void update(const shared<node_list>& nodes, std::uint64_t own_id, const dependencies& needs,
              const environment_ptr& env);
  /// Returns since when a node's member has been unreachable, or 0 if it is reachable.
  [[nodiscard]] std::int64_t away_since(std::uint64_t node) const;
  /// Returns `own_id` and the nodes whose member is reachable.
  [[nodiscard]] std::set<std::uint64_t> reachable(std::uint64_t own_id) const;
  /// Returns an error that names the missing members if the store has lost its quorum.
  [[nodiscard]] api::result<void> check_quorum(const store::store_status& status) const;

private:
  shared<node_list> nodes_; ///< Null until the membership has reported
  std::map<std::uint64_t, std::int64_t> away_since_;
};

/// The registrar keeps this current, and its services only read it. A handle is null while its role has no provider.
struct registrar_context {
  explicit registrar_context(actor_core& owner) : core(owner) {}

  [[nodiscard]] store::client store_client() const { return {core, main_shard, config.timeout}; }
  [[nodiscard]] shards::client shards_client() const { return {core, shard_manager, config.timeout}; }
  [[nodiscard]] directory::client directory_client() const { return {core, directory, config.timeout}; }
  [[nodiscard]] apiserver::client api_client() const { return {core, api_server, config.timeout, apiserver::admin()}; }
  [[nodiscard]] std::set<std::uint64_t> reachable_nodes() const { return reachability.reachable(config.node_id); }
  [[nodiscard]] caf::actor_clock::time_point steady_now() const { return core.self().clock().now(); }
  /// Returns the Unix time in seconds.
  [[nodiscard]] std::int64_t now() const;

  actor_core& core;
  registrar_config config;
  environment_ptr env;
  net::certificates::random_source random;
  directory::directory_actor directory;
  store::store_actor main_shard;
  shards::shards_actor shard_manager;
  apiserver::apiserver_actor api_server;
  store_reachability reachability;
};

/// Gives one operation access to the registry. Operations run concurrently, also on other hosts, so each one is a loop
/// that reads, decides and commits. The loop ends, because `read` rejects the operation after eight attempts.
class registry_session {
public:
  explicit registry_session(const registrar_context& context) : context_(context) {}

  /// A read that is not linearizable also works without a quorum.
  task<registry> read(bool linearizable = true);
  task<shards::stored_map> read_shard_map() const;
  /// These return false if another operation has changed the keys first.
  task<bool> commit(store::mvcc::txn_request txn) const;
  task<bool> save(const policies::cluster::node_record& node, store::mvcc::revision seen) const;
  void reset_attempts() { attempts_ = 0; }

private:
  task<> reject_store_error(caf::error error) const;

  const registrar_context& context_;
  int attempts_ = 0;
};

/// Thrown to end an operation with an error response.
struct rejection {
  api::status status;
};
[[noreturn]] void reject(api::status status);

/// Returns the value, or rejects the operation with the error.
template <class T> T or_reject(api::result<T> result) {
  if (!result) reject(std::move(result.error()));
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}
template <class T> T or_bad_request(error_or<T> result) {
  if (!result) reject(api::bad_request(result.error().message()));
  return std::move(*result);
}

/// Returns the body, or rejects the request unless it is a POST with a JSON object.
[[nodiscard]] api::json::object posted_object(const question& request);
[[nodiscard]] api::status store_failure(const caf::error& error);
[[nodiscard]] answer json_response(const api::json::object& body, int code = 200);
[[nodiscard]] inline answer error_response(const api::status& s) { return json_response(s.document(), s.code); }

} // namespace troupe::actors::join
