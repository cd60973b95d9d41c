#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/blocking/worker.hpp"
#include "actors/runtime/backend.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <optional>
#include <set>

namespace troupe::actors::runtime {

using exec_done_atom = caf::atom_constant<caf::atom("exec_done")>;

/// Adds the messages from the workers and the backend.
using pods_actor = runtime_actor::extend<
  /// A worker has done its work.
  caf::reacts_to<done_atom, std::uint32_t, std::string, continuation>,
  /// A container or sandbox has ended, or so it seems: look.
  caf::reacts_to<exited_atom, container_id>,
  /// A command has ended.
  caf::reacts_to<exec_done_atom, std::uint64_t, exec_result>>;

/// The life of sandboxes and containers, on top of a backend that does the work. What a container is:
///
///   created ──start──▶ running ──ended──▶ exited ──remove──▶ gone
///      └──start failed────────────────────▲
///
/// Each verb is a job in the lane of its sandbox, so that nothing happens to one pod in two ways at once. A job looks
/// at the state when its turn comes, because the jobs before it may have changed it.
struct pods_state {
  static inline const char* name = "runtime";
  using self_pointer = stateful<pods_state, pods_actor::base>*;
  explicit pods_state(self_pointer s) : self(s) {}

  void recover(const backend::recovered& found);

  caf::result<shared<sandbox_status>> run_sandbox(const shared<sandbox_config>& config);
  caf::result<void> stop_sandbox(const std::string& id);
  caf::result<void> remove_sandbox(const std::string& id);
  caf::result<void> resize(const shared<pod_limits>& wanted);
  caf::result<shared<inventory>> list();
  caf::result<void> set_pod_cidr(const std::string& cidr);

  caf::result<container_id> create(const std::string& sandbox, const shared<container_config>& config);
  caf::result<void> start(const std::string& id);
  caf::result<void> stop(const std::string& id, std::uint32_t grace_seconds);
  caf::result<void> remove(const std::string& id);
  caf::result<shared<container_status>> status(const std::string& id) const;
  caf::result<exec_result> exec(const std::string& id, const std::vector<std::string>& command, std::uint32_t limit_ms);
  caf::result<void> rotate(const std::string& id, std::uint32_t keep);
  caf::result<shared<std::vector<container_usage>>> stats(detail wanted);

  void ended(const std::string& id);
  void sandbox_broke(const std::string& id);
  void cancel_commands(const std::string& container);
  void exec_done(std::uint64_t ticket, const exec_result& result);

  using promise = response_promise<void>;
  using then = std::function<void()>;
  using job_work = std::function<then()>;
  struct sandbox_entry {
    sandbox_record record;
    bool stopped = false;             ///< its network and namespaces are given back
    bool removing = false;
    std::vector<promise> stopping;    ///< wait until all of it is dead
    std::vector<promise> removing_for;
  };
  struct container_entry {
    container_record record;
    tracing::context exit_cause{};    ///< The latest traced signal
    bool signalled = false;           ///< the stop signal is sent
    bool removing = false;            ///< goes as soon as it is dead
    std::vector<promise> stopping;
    std::vector<promise> removing_for;
  };

  // Host ports: pods_sandbox.cpp
  void watch_ports();
  void look_at_ports();

  // Steps of the verbs.
  using retry_clock = std::chrono::steady_clock;
  /// These three repeat themselves from a timer until the deadline, while a CRI runtime lags behind.
  void make_sandbox(const sandbox_record& wanted, const response_promise<shared<sandbox_status>>& answer,
                    std::optional<retry_clock::time_point> deadline);
  void collect(const std::string& id, retry_clock::time_point deadline);
  void switch_network(retry_clock::time_point deadline);
  [[nodiscard]] shared<inventory> current_inventory() const;
  void update_qos();
  void signal(const std::string& id, int number);
  void kill_containers(const std::string& sandbox);
  void advance_stop(const std::string& sandbox);
  void finish_remove(const std::string& sandbox);
  void remove_now(const std::string& id);
  void set_exited(const std::string& id, const container_record& record);
  void notify(container_event::kind what, const container_status& status);
  /// These two return null if the container is not running, or the sandbox is not ready.
  container_entry* running(const std::string& id);
  sandbox_entry* ready(const std::string& id);
  std::string lane_of(const std::string& container) const;
  std::string fresh_id();

  self_pointer self;
  std::shared_ptr<backend> machine;
  environment_ptr env;
  random_source random;
  std::optional<worker_pool> pool;
  std::map<std::string, sandbox_entry> sandboxes;
  std::map<std::string, container_entry> containers;
  std::set<caf::actor> subscribers;
  struct running_command {
    response_promise<exec_result> response;
    std::string container;
    caf::actor_id caller = 0;
    std::stop_source stop{};
  };
  std::map<std::uint64_t, running_command> execs; ///< by ticket
  std::uint64_t tickets = 0;
  bool is_recovered = false;
  std::vector<response_promise<shared<inventory>>> pending_lists; ///< They wait for the recovery.
  /// Runs only while sandboxes have host ports.
  actor_timer port_timer{self->core(), "check_host_ports", [this] { look_at_ports(); }};
};

/// `found` is what `machine->recover()` answered: it blocks, so the spawner calls it.
pods_actor::behavior_type pods(pods_state::self_pointer self, std::shared_ptr<backend> machine, environment_ptr env,
                               std::uint32_t workers, backend::recovered found);

} // namespace troupe::actors::runtime
