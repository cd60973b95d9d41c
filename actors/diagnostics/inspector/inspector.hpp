#pragma once
#include "actors/diagnostics/inspector/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/store/interface/sync_board.hpp"
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/metrics/interface/history.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace troupe::actors::inspector {

class window;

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
};

struct inspector_state {
  static inline const char* name = "inspector";
  using self_pointer = stateful<inspector_state, inspector_actor::base>*;
  explicit inspector_state(self_pointer s) : self(s) {}
  ~inspector_state(); ///< Its traces end with it.
  using on_answer = std::function<void(api::json::object)>;

  // sample.cpp
  /// Returns a response with this node's ID and name, and with `text` under `key` ("done" or "error") if one is given.
  [[nodiscard]] api::json::object response(std::string_view key = {}, std::string_view text = {}) const;
  [[nodiscard]] policies::inspection::node_sample sample(bool all) const;
  /// What the question is about in this process.
  void answer(const api::json::object& question, on_answer then);
  void describe_actor(std::uint64_t id, on_answer then);
  void describe_store(on_answer then);
  /// Returns this node's own member of the shard, or null. The directory may resolve the role to another node's.
  [[nodiscard]] caf::actor own_member(std::uint32_t shard) const;
  /// What has happened to these objects lately, as far as this process took part.
  [[nodiscard]] api::json::array steps_of(const api::json::object& question) const;
  /// Takes a reading, and sets the timer for the next.
  void note_load();
  [[nodiscard]] api::json::object history_of(const api::json::object& question) const;

  // actions.cpp
  /// Whether the asker is this process, or the inspector of a control-plane node: these ask for administrators.
  [[nodiscard]] bool trusts(const caf::strong_actor_ptr& asker) const;
  /// Ends an actor that a supervisor makes again.
  void restart_actor(std::uint64_t id, const std::string& by, const on_answer& then);
  /// Holds an actor for so long, or lets it go on. Who is needed to let others go on is not held.
  void pause_actor(std::uint64_t id, caf::timespan lease, const std::string& by, const on_answer& then);
  void resume_actor(std::uint64_t id, const std::string& by, const on_answer& then);
  /// Why an actor is not held; empty: it may be.
  [[nodiscard]] std::string never_held(std::uint64_t id) const;
  void set_log_level(const std::string& level, const std::string& by, const on_answer& then);
  /// An Event about the node, for all to see what was done there.
  void record(const std::string& node, const std::string& reason, const std::string& message);
  void record_all(const std::string& by, const std::string& reason, const api::json::array& answers);
  /// Has this node's member of a shard make its state durable and cut its log.
  void take_snapshot(std::uint32_t shard, const std::string& by, const on_answer& then);

  // chaos.cpp
  void order_chaos(const api::json::object& question, const on_answer& then);

  // upgrade.cpp
  void run_upgrade_job(const api::json::object& request, const on_answer& then);

  // traces.cpp
  /// What a trace has found since its last question, which begins it. Without more questions it ends.
  void trace(const api::json::object& question, const on_answer& then);
  void end_if_forgotten(const std::string& session, std::uint64_t asked);
  /// Takes messages out of an actor's mailbox; what was found since the last time.
  void drain_actor(std::uint64_t id, bool end, const std::string& by, const on_answer& then);
  /// Adds messages to an answer, with the names of those who take part.
  void tell_messages(const std::vector<traced_message>& found, api::json::object& to) const;

  // http.cpp
  void serve(const apiserver::http_exchange_ptr& x, const apiserver::user& who);
  /// For somebody who has come to this node's own port: a certificate has told whom he may ask about.
  void serve_visitor(const apiserver::http_exchange_ptr& x, const apiserver::user& who, bool everybody);
  void reply(const apiserver::http_exchange_ptr& x, const apiserver::user& who, std::string_view path,
             std::string node);
  struct gathering;
  /// Asks all nodes, or the one of that name. Waits for `node_timeout` plus `work_timeout`.
  void gather(const api::json::object& question, std::string_view node, std::function<void(api::json::array)> then,
              caf::timespan work_timeout = {});

  // objects.cpp
  /// Answers what blocks an object, or what way it has taken, with what the asker may read.
  void serve_object(const apiserver::http_exchange_ptr& x, const apiserver::user& who, bool way);
  struct inquiry;
  void go_on(const std::shared_ptr<inquiry>& i);
  void tell_reasons(const inquiry& i, api::json::array node_problems);
  void tell_way(const std::shared_ptr<inquiry>& i);

  // inspector.cpp
  void nodes_changed(const node_list& all);
  void peer_changed(std::uint64_t node, const caf::strong_actor_ptr& provider);
  [[nodiscard]] bool has_api_server() const;

  self_pointer self;
  directory::directory_actor directory;
  inspector_config config;
  std::map<std::uint64_t, std::string> nodes;             ///< of the membership, without those that were removed
  std::set<std::uint64_t> masters;                        ///< those of them that are of the control plane
  std::map<std::uint64_t, inspector_actor> peers;         ///< of other nodes, as far as they are reached
  std::map<std::uint64_t, policies::inspection::node_sample> placements; ///< Only their components are set.
  std::map<std::string, std::string> store_processes;     ///< Names of control-plane nodes by past CAF IDs
  std::map<std::string, caf::actor_id> roles;             ///< that this process plays
  struct open_trace {
    std::uint32_t number = 0;
    std::uint64_t asked = 0; ///< so often
  };
  std::map<std::string, open_trace> traces;               ///< by the name that the asker has given
  std::map<std::string, std::vector<std::string>> addresses; ///< of nodes and their pods, by the node's name
  policies::metrics::load_history history;
  apiserver::apiserver_actor api;                         ///< null on workers, and while there is none
  caf::actor chaos;                                       ///< null where it is not allowed
  caf::actor shards;                                      ///< null on workers, and while there is none
};

/// `inspector(self, directory, config)`. One in each process.
inspector_actor::behavior_type inspector(inspector_state::self_pointer self, directory::directory_actor directory,
                                         inspector_config config);

/// Asks an actor of that kind for its state. What `then` gets has a "state", or a "stateError" that says why not.
void ask_state(inspector_state::self_pointer self, const caf::actor& target, const std::string& kind,
               caf::timespan timeout, inspector_state::on_answer then);

/// An actor of this process; null if it has ended.
[[nodiscard]] caf::actor living_actor(inspector_state::self_pointer self, std::uint64_t id);

/// Asks the store of this process for its shards: "shards" is a list of the state of each member.
void ask_store(inspector_state::self_pointer self, const caf::actor& store, const caf::actor& shards,
               caf::timespan timeout, inspector_state::on_answer then);

} // namespace troupe::actors::inspector
