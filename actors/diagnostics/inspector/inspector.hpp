#pragma once
#include "actors/diagnostics/chaos/interface.hpp"
#include "actors/diagnostics/inspector/interface.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/store/interface/shards.hpp"
#include "actors/store/interface/sync_board.hpp"
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/metrics/interface/history.hpp"
#include "policies/text/error.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

namespace troupe::actors::inspector {

namespace json = api::json;
class flight_recorder;
class window;
class inspector_state;
using self_pointer = stateful<inspector_state, inspector_actor::base>*;

struct inspector_config {
  std::uint64_t node_id = 1;
  std::string node_name;
  bool control_plane = true;
  caf::timespan node_timeout{std::chrono::seconds(3)};  ///< for the answer of another node
  caf::timespan actor_timeout{std::chrono::seconds(1)}; ///< for that of an actor
  caf::timespan api_timeout{std::chrono::seconds(10)};  ///< for reading an object
  caf::timespan snapshot_timeout{std::chrono::seconds(30)}; ///< of a shard: it waits for the disk
  caf::timespan trace_lease{std::chrono::seconds(5)};   ///< a trace that nobody asks for so long ends
  caf::timespan drain_lease{std::chrono::seconds(10)};  ///< an actor goes on if nobody fetches what was in its mailbox
  std::shared_ptr<events::recorder_actor> recorder;     ///< of actions; may be null, and filled later
  std::shared_ptr<window> direct;                       ///< where people ask this process alone; may be null
  std::shared_ptr<const store::sync_board> syncs;       ///< of the logs of this process; may be null
  environment_ptr env = nullptr;                        ///< whose board of steps is shown; may be null
  std::function<policies::metrics::load_reading()> read_load = nullptr; ///< null: no history is kept
  /// Handles a request of `troupe upgrade`, and may block. It is null in the simulation, and otherwise needs `env`.
  std::function<api::json::object(const api::json::object&)> upgrade = nullptr;
  caf::timespan upgrade_timeout{std::chrono::seconds(110)};
  std::shared_ptr<flight_recorder> flight = nullptr; ///< Null in the simulation
};

inline json::object error_result(std::string_view text) { return {{"error", text}}; }
inline json::object done_result(std::string_view text) { return {{"done", text}}; }
/// Returns `base` with the members of `more` added or replaced.
[[nodiscard]] json::object merged(json::object base, json::object more);
/// Returns an actor of this process, or null if it has exited.
[[nodiscard]] caf::actor living_actor(self_pointer self, std::uint64_t id);

/// The nodes of the cluster, and the handles of their inspectors.
class peer_table {
public:
  struct peer {
    std::string name;
    bool control_plane = false;
    policies::inspection::node_sample placement; ///< Only the components are set.
    inspector_actor handle;                      ///< Null for this node, and for a node that is not connected
  };
  using address_map = std::map<std::string, std::vector<std::string>>;

  void update(const node_list& records, const inspector_config& config, const dependencies& needs);
  /// Includes this node, but no removed nodes.
  [[nodiscard]] const std::map<std::uint64_t, peer>& nodes() const { return nodes_; }
  /// Returns the addresses of each node and its pods, by the node's name.
  [[nodiscard]] const address_map& addresses() const { return addresses_; }
  [[nodiscard]] bool is_control_plane_inspector(const caf::strong_actor_ptr& actor) const;
  /// Returns the name of the control-plane node whose process has or had this CAF ID.
  [[nodiscard]] std::string node_of_process(const std::string& id) const;

private:
  std::map<std::uint64_t, peer> nodes_;
  address_map addresses_;
  std::map<std::string, std::string> store_processes_;
};

/// Describes and controls the actors of this process. `by` names the user for the log.
class local_actors {
public:
  local_actors(self_pointer self, const inspector_config& config) : self_(self), config_(config) {}
  void bind(const dependencies& needs) { needs.bind(roles::shard_manager, shards_); }
  void role_changed(const std::string& role, const caf::strong_actor_ptr& provider);

  [[nodiscard]] policies::inspection::node_sample sample(bool all) const;
  task<json::object> describe_actor(std::uint64_t id) const;
  /// Lists the state of each member under "shards".
  task<json::object> describe_store() const;
  /// Makes this node's member of a shard sync its state and truncate its log.
  task<json::object> take_snapshot(std::uint32_t shard, std::string by) const;

  task<json::object> restart_actor(std::uint64_t id, std::string by) const;
  json::object pause_actor(std::uint64_t id, caf::timespan lease, const std::string& by) const;
  json::object resume_actor(std::uint64_t id, const std::string& by) const;
  [[nodiscard]] error_or<> check_pausable(std::uint64_t id) const;

private:
  /// Returns this node's own member of the shard, or null. The directory may resolve the role to another node's.
  [[nodiscard]] caf::actor own_member(std::uint32_t shard) const;
  /// The result has a "state", or a "stateError" with the reason why there is none.
  task<json::object> read_state(caf::actor target, std::string kind) const;

  self_pointer self_;
  const inspector_config& config_;
  std::map<std::string, caf::actor_id> roles_; ///< The providers in this process
  shards::shards_actor shards_;                ///< Null on workers
};

/// Traces messages and drains mailboxes. Destroying it ends its traces.
class message_tracer {
public:
  message_tracer(self_pointer self, const inspector_config& config, const local_actors& local, const peer_table& peers)
      : self_(self), config_(config), local_(local), peers_(peers) {}
  ~message_tracer();

  /// Returns the messages since the session's last request. The first request begins the trace.
  json::object trace(const json::object& question);
  /// Ends the trace if its count of requests is still `polls`.
  void expire(const std::string& session, std::uint64_t polls);
  /// Removes messages from an actor's mailbox, and returns those removed since the last call.
  json::object drain_actor(std::uint64_t id, bool end, const std::string& by) const;

private:
  struct open_trace {
    std::uint32_t number = 0;
    std::uint64_t polls = 0;
  };
  void add_messages(const std::vector<traced_message>& found, json::object& to) const;

  self_pointer self_;
  const inspector_config& config_;
  const local_actors& local_;
  const peer_table& peers_;
  std::map<std::string, open_trace> traces_; ///< By the name of the session
};

/// Dispatches queries to the parts of this inspector, and to the inspectors of other nodes.
class inspector_state {
public:
  static inline const char* name = "inspector";
  explicit inspector_state(self_pointer self) : self_(self) {}
  inspector_actor::behavior_type start(const directory::directory_actor& directory, inspector_config settings);

  /// Queries the named node, or all nodes if `node` is empty. Waits for `node_timeout` plus `work_timeout`.
  task<json::array> gather(json::object question, std::string node, caf::timespan work_timeout);
  void record(events::report event);
  [[nodiscard]] const inspector_config& config() const { return config_; }
  [[nodiscard]] const peer_table& peers() const { return peers_; }
  [[nodiscard]] const local_actors& local() const { return local_; }
  [[nodiscard]] bool has_api_server() const;
  [[nodiscard]] apiserver::client api_client() const;
  [[nodiscard]] self_pointer actor() const { return self_; }
  [[nodiscard]] const directory::directory_actor& role_directory() const { return directory_; }
  /// The size of the objects that all running diagnoses have read.
  const std::shared_ptr<std::size_t> diagnosis_bytes = std::make_shared<std::size_t>();
  /// By user. Each running request for the failures of pods shares the ownership.
  std::map<std::string, std::weak_ptr<void>> failure_requests;

private:
  /// Only this process and the inspectors of control-plane nodes act for administrators.
  [[nodiscard]] bool trusts(const caf::strong_actor_ptr& caller) const;
  task<std::string> serve_peer(json::object question);
  task<> query_node(std::uint64_t id, const json::object& question, caf::timespan timeout, json::value& result);
  /// Executes a query in this process, and adds the node's ID and name.
  task<json::object> query_self(const json::object& question);
  task<json::object> execute(const json::object& question);
  task<json::object> order_chaos(const json::object& question);
  task<json::object> run_upgrade_job(const json::object& request);
  /// Returns what this process has recently done with the objects.
  [[nodiscard]] json::array steps_of(const json::object& question) const;
  [[nodiscard]] json::object history_of(const json::object& question) const;
  /// Takes a reading, and sets the timer for the next.
  void note_load();

  self_pointer self_;
  inspector_config config_;
  directory::directory_actor directory_;
  peer_table peers_;
  local_actors local_{self_, config_};
  message_tracer tracer_{self_, config_, local_, peers_};
  policies::metrics::load_history history_;
  apiserver::apiserver_actor api_; ///< Null on workers
  chaos::chaos_actor chaos_;       ///< Null without --allow-chaos
};

/// `inspector(self, directory, config)`. One in each process.
inspector_actor::behavior_type inspector(self_pointer self, directory::directory_actor directory,
                                         inspector_config config);

} // namespace troupe::actors::inspector
