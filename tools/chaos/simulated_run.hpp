#pragma once
#include "actors/diagnostics/simulation/follower.hpp"
#include "actors/diagnostics/simulation/observer.hpp"
#include "actors/diagnostics/simulation/registry.hpp"
#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include "policies/diagnostics/chaos/history.hpp"
#include "policies/diagnostics/chaos/objects.hpp"
#include "policies/diagnostics/chaos/pod_effects.hpp"
#include "policies/diagnostics/chaos/tiny_limits.hpp"
#include "policies/text/ip.hpp"
#include "tools/chaos/scenario_run.hpp"

namespace troupe::tools::chaos {

inline const actors::apiserver::resource_path config_maps{"", "v1", "configmaps"},
    deployments{"apps", "v1", "deployments"};

/// The port of the service in front of a deployment.
[[nodiscard]] constexpr std::uint16_t service_port(std::uint32_t deployment) noexcept {
  return static_cast<std::uint16_t>(8'000 + deployment);
}

/// One run of a scenario in the simulation. The seed decides everything.
class simulated_run final : scenario_run {
public:
  simulated_run(const policies::chaos::scenario& what, std::uint64_t seed,
                actors::simulation::mutation wrong = actors::simulation::mutation::none);
  ~simulated_run() override;
  [[nodiscard]] report run();

private:
  using reply = actors::apiserver::reply;
  /// One client's watch of config maps. It goes on elsewhere, from where it was.
  struct watcher {
    std::shared_ptr<const actors::simulation::follower_listener> listener;
    policies::chaos::watch_record record;
  };

  // simulated_run.cpp: the course of a run
  void step();
  [[nodiscard]] actors::simulation::moment due() const;
  void attend();
  [[nodiscard]] bool unattended(std::uint64_t id) const;
  [[nodiscard]] std::uint64_t now_ms() const override;
  void summarize();

  // checks.cpp: what must hold
  void leads(const actors::store::store_status& s);
  void told(std::uint64_t node, const actors::store::event_batch& b);
  void object_changed(const std::string& key, const std::string* was, const std::string* now);
  void runs(std::uint64_t node, const actors::runtime::sandbox_config* pod, bool started);
  void verify();
  void verify_members();
  void verify_owners();

  // workload.cpp: what clients do
  void prepare_workload();
  [[nodiscard]] register_connection connect() override;
  void roll(std::uint32_t number);
  void keep_identities();
  void change_set(std::uint32_t number);
  void burst(std::uint64_t number);
  void churn(std::uint64_t number);
  void sweep();

  // side_load.cpp: watches, finalizers, and pods of somebody else
  void prepare_side_load();
  void move_watcher(std::size_t number);
  void follow(std::size_t number);
  void guard(std::uint64_t number);
  void place_strangers();
  void place_bystanders(); ///< bystanders.cpp
  void place_daemons();    ///< daemons.cpp
  void change_daemons(std::uint32_t number);
  void daemons_waiting(std::vector<std::string>& out) const;
  void change_types(); ///< custom_types.cpp
  void types_waiting(std::vector<std::string>& out) const;
  void place_autoscalers(); ///< autoscalers.cpp
  void scale_by_hand(const std::string& name);
  void autoscalers_waiting(std::vector<std::string>& out) const;
  /// Asks some API server until it has answered without an error of its own.
  void send_with_retries(const actors::apiserver::call_ptr& what, const std::function<void(const reply&)>& then);
  /// The same for a valid request, whose rejection is a violation.
  void insist(const actors::apiserver::call_ptr& what, std::function<void(const reply&)> then = {});
  /// Schedules a client's next step. The run does not end before it.
  void continue_after(std::uint64_t delay_ms, std::function<void()> action);
  void repeat(policies::chaos::periodic_load load, void (simulated_run::*action)());
  void create_object(const actors::apiserver::resource_path& type, json::object object,
                     std::function<void(const reply&)> then = {});
  void patch_spec(const actors::apiserver::resource_path& type, const std::string& name, json::object spec,
                  std::function<void(const reply&)> then = {});
  void delete_object(const actors::apiserver::resource_path& type, const api::object_key& key);
  actors::simulation::host* server();

  // cache_checks.cpp
  void check_caches();
  [[nodiscard]] std::string outdated_informer() const;
  void write_burst();
  // short_pods.cpp
  void create_one_shot_job();
  void create_competing_pods();
  void check_job_pod(const json::object* object);
  void check_short_pod(std::uint64_t node, const actors::runtime::sandbox_config* pod, bool started);
  [[nodiscard]] std::int64_t allocatable_milli_cpu(std::uint64_t node) const;
  // revocations.cpp
  void grant_access();
  void expect_denial(const std::string& user, std::uint64_t node);
  // unusual_values.cpp
  void write_unusual_text();
  void write_subtle_change();
  void read_back(const actors::apiserver::resource_path& type, const std::string& name, std::string_view pointer,
                 const json::value& expected);

  // owner.cpp: who comes to the control plane, and who goes
  void command();
  void ask(const actors::join::question& what, const std::function<void(const actors::join::answer&)>& then);
  void let_in();
  void take_out(std::uint64_t node, int tries = 5);
  void join_as(std::uint64_t number, const std::string& token_id, const std::string& secret);
  void lose_machine(std::uint64_t node);
  void want_voters(std::uint32_t count);
  void note_voters(std::uint64_t leader);
  [[nodiscard]] std::string voters_waiting() const;

  // placement.cpp: components that move
  void change_placement(const policies::chaos::fault& f);
  void finish_move(const policies::chaos::fault& f, std::int64_t generation, std::uint64_t deadline_ms);
  /// Returns the records in the store of the nodes that are members and have not been purged.
  [[nodiscard]] actors::node_list records() const;
  void placements_waiting(std::vector<std::string>& out) const;
  /// Describes where hosts run or reach something other than their records say.
  [[nodiscard]] std::string misplaced() const;

  // disturb.cpp: what breaks, and what heals
  void expect_trouble(std::uint64_t for_ms);
  void set_fault(const policies::chaos::fault& f, bool on);
  void heal();

  // convergence.cpp
  /// What a text of the history says, which is the value of the key; null if it is no object. It holds until the key is
  /// asked for with another text.
  [[nodiscard]] const api::json::object* document(const std::string& key, const std::string* text) const;
  /// Returns the stored object in the namespace "default", or null.
  [[nodiscard]] const json::object* stored(std::string_view type, std::string_view name) const;
  [[nodiscard]] std::vector<const api::json::object*> objects(const std::string& type) const;
  /// Who waits for what; empty if everything is as it should be.
  [[nodiscard]] std::string waiting() const;
  [[nodiscard]] std::string objects_waiting() const;
  void nodes_waiting(std::vector<std::string>& out) const;
  void deployments_waiting(std::vector<std::string>& out) const;
  void jobs_waiting(std::vector<std::string>& out) const;
  void sets_waiting(std::vector<std::string>& out) const;
  void volumes_waiting(std::vector<std::string>& out) const;
  void guards_waiting(std::vector<std::string>& out) const;
  void members_waiting(std::vector<std::string>& out) const;
  [[nodiscard]] std::set<text::ip_address> addresses_of(std::uint32_t deployment) const;
  void networks_waiting(std::vector<std::string>& out) const;

  policies::chaos::store_history history_;
  policies::chaos::binding_record bindings_;
  policies::chaos::owner_record owners_;
  policies::chaos::surge_record surges_;
  policies::chaos::size_record sizes_;
  policies::chaos::identity_record identities_;
  policies::chaos::token_record tokens_seen_;
  policies::chaos::handwritten_record handwritten_;
  policies::chaos::steady_record steady_;
  policies::chaos::job_run_record job_runs_;
  policies::chaos::capacity_record capacities_;
  std::map<std::string, policies::chaos::pod_demand> demands_; ///< By the name of the pod
  std::map<std::pair<std::uint64_t, api::group_resource>, std::int64_t> informers_checked_; ///< The last revisions
  std::map<std::pair<policies::chaos::fault_kind, std::uint64_t>, int> under_way_; ///< faults by kind and node
  std::uint64_t steady_ms_ = 0;  ///< the control plane has been well since then, or will be
  std::uint64_t contents_ = 0;   ///< checksum of the history
  std::vector<watcher> watchers_;
  std::map<std::string, bool> guarded_; ///< keys of objects with a finalizer: whether it may go
  std::map<std::uint64_t, std::vector<std::uint64_t>> voters_; ///< of each member, as it told last
  mutable std::map<std::string, std::pair<const std::string*, api::json::value>> documents_;
  mutable std::pair<std::size_t, std::string> objects_waited_{0, ""}; ///< what was found at that length of the history
  std::map<std::uint64_t, std::uint64_t> attended_; ///< the life of each node that has its observer
  std::uint64_t begin_ms_ = 0;
  bool placed_freely_ = false; ///< Any node may run a part of the control plane.
  struct {
    std::set<std::uint64_t> lost;         ///< nodes that the cluster was not told of yet
    std::uint64_t keys = 0, leader = 0, settled_ms = 0;
    std::vector<std::uint64_t> voters;    ///< as the newest leader told last, since `settled_ms`
    std::uint32_t wanted = 3;
    std::uint32_t under_way = 0;          ///< commands
  } owner_;
  std::unique_ptr<policies::chaos::tiny_limits> limits_; ///< Null if the scenario keeps the default limits
  actors::simulation::world world_;  ///< last: its end calls back into the above
};

} // namespace troupe::tools::chaos
