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
#include "policies/diagnostics/inspector/actor_details.hpp"
#include "policies/diagnostics/inspector/message_trace.hpp"
#include "policies/diagnostics/inspector/queries.hpp"
#include "policies/diagnostics/inspector/store_report.hpp"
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
namespace inspection = policies::inspection;
template <class Report> using query_result = inspection::query_result<Report>;

class flight_recorder;
class window;
class inspector_state;
using self_pointer = stateful<inspector_state, inspector_actor::base>*;

struct inspector_config {
  std::uint64_t node_id = 1;
  std::string node_name;
  bool control_plane = true;
  caf::timespan node_timeout{std::chrono::seconds(3)};      ///< For the response of another node
  caf::timespan actor_timeout{std::chrono::seconds(1)};     ///< For the response of a local actor
  caf::timespan api_timeout{std::chrono::seconds(10)};      ///< For reading an object
  caf::timespan snapshot_timeout{std::chrono::seconds(30)}; ///< A snapshot of a shard waits for the disk.
  caf::timespan trace_lease{std::chrono::seconds(5)};       ///< A trace ends if its client stops polling for this long.
  caf::timespan drain_lease{std::chrono::seconds(10)};      ///< So does a drain, and its actor resumes.
  std::shared_ptr<events::recorder_actor> recorder;         ///< Records actions as Events. May be null, or set later.
  std::shared_ptr<window> direct;                           ///< The debug endpoint on the node's own port, or null
  std::shared_ptr<const store::sync_board> syncs;           ///< The statistics of this process's Raft logs, or null
  environment_ptr env = nullptr;                            ///< May be null
  std::function<policies::metrics::load_reading()> read_load = nullptr; ///< If it is null, no history is kept.
  /// Handles a request of `troupe upgrade`, and may block. It is null in the simulation, and otherwise needs `env`.
  std::function<api::json::object(const api::json::object&)> upgrade = nullptr;
  caf::timespan upgrade_timeout{std::chrono::seconds(110)};
  std::shared_ptr<flight_recorder> flight = nullptr; ///< Null in the simulation
};

/// Returns an actor of this process, or null if it has exited.
[[nodiscard]] caf::actor living_actor(self_pointer self, std::uint64_t id);

/// The nodes of the cluster, and the handles of their inspectors.
class peer_table {
public:
  struct peer {
    std::string name;
    bool control_plane = false;
    inspection::node_sample placement; ///< Only the components are set.
    inspector_actor handle;            ///< Null for this node, and for a node that is not connected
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

/// Describes and controls the actors of this process. `user` is for the log.
class local_actors {
public:
  local_actors(self_pointer self, const inspector_config& config) : self_(self), config_(config) {}
  void bind(const dependencies& needs) { needs.bind(roles::shard_manager, shards_); }
  void role_changed(const std::string& role, const caf::strong_actor_ptr& provider);

  /// Without `all`, the inspector and its children are left out.
  [[nodiscard]] inspection::node_sample sample(bool all) const;
  task<query_result<inspection::actor_details>> describe_actor(std::uint64_t id) const;
  task<query_result<inspection::store_report>> describe_store() const;

  using action_result = query_result<inspection::action_report>;
  /// Makes this node's member of a shard sync its state and truncate its log.
  task<action_result> take_snapshot(std::uint32_t shard, std::string user) const;
  task<action_result> restart_actor(std::uint64_t id, std::string user) const;
  action_result pause_actor(std::uint64_t id, std::chrono::seconds duration, const std::string& user) const;
  action_result resume_actor(std::uint64_t id, const std::string& user) const;
  [[nodiscard]] error_or<> check_pausable(std::uint64_t id) const;

private:
  /// Returns this node's own member of the shard, or null. The directory may resolve the role to another node's.
  [[nodiscard]] caf::actor own_member(std::uint32_t shard) const;
  /// Returns the actor's state in its own format, which may contain secrets.
  task<error_or<json::value>> read_state(caf::actor target, std::string kind) const;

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
  inspection::message_report trace(const inspection::trace_query& query, const std::string& user);
  /// Ends the trace if its count of requests is still `polls`.
  void expire(const std::string& session, std::uint64_t polls);
  /// Removes messages from an actor's mailbox, and returns those removed since the last call.
  inspection::message_report drain_actor(const inspection::drain_query& query, const std::string& user) const;

private:
  struct open_trace {
    std::uint32_t number = 0;
    std::uint64_t polls = 0;
  };
  void add_messages(const std::vector<traced_message>& found, inspection::message_report& report) const;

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
  /// Returns the encoded result of each node, for a `nodes_response` or for `decode_results`.
  task<json::array> gather(inspection::inspector_query query, std::string node, caf::timespan work_timeout);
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
  struct query_handlers;

  /// Only this process and the inspectors of control-plane nodes act for administrators.
  [[nodiscard]] bool trusts(const caf::strong_actor_ptr& caller) const;
  task<std::string> serve_peer(inspection::inspector_query query);
  task<> query_node(std::uint64_t id, const inspection::inspector_query& query, caf::timespan timeout,
                    json::value& result);
  /// Executes a query in this process, and adds the node's ID and name.
  task<json::object> query_self(const inspection::inspector_query& query);
  task<json::object> execute(const inspection::inspector_query& query);
  /// A `span` of 0 selects the whole history.
  [[nodiscard]] json::object report_history(std::chrono::minutes span) const;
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

/// Returns a `nodes_response` with the results of all nodes.
task<json::object> query_all_nodes(inspector_state& state, inspection::inspector_query query);

/// Each process runs one inspector.
inspector_actor::behavior_type inspector(self_pointer self, const directory::directory_actor& directory,
                                         inspector_config config);

} // namespace troupe::actors::inspector
