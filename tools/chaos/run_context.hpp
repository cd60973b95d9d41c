#pragma once
#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include "tools/chaos/manifests.hpp"
#include "tools/chaos/scenario_run.hpp"
#include "tools/chaos/store_mirror.hpp"

namespace troupe::tools::chaos {

using api_reply = actors::apiserver::reply;
inline constexpr caf::timespan call_limit = std::chrono::seconds(10);
inline const actors::apiserver::resource_path config_maps{"", "v1", "configmaps"},
    deployments{"apps", "v1", "deployments"};

/// The simulated cluster, its clock and its API clients, which all parts of a run use. The parts share one random
/// source and one list of timers, so the order of their calls is part of a seed's trace.
class run_context final : scenario_run {
public:
  using reply_handler = std::function<void(const api_reply&)>;
  run_context(const policies::chaos::scenario& spec, const actors::simulation::settings& options)
      : scenario_run(spec, options.seed, "default"), store_(spec.cluster.shards), world_(options) {}

  using scenario_run::after_about, scenario_run::at, scenario_run::in_any_case_at;
  using scenario_run::app_name, scenario_run::hold, scenario_run::summary, scenario_run::violated;
  using scenario_run::forget_writes;

  [[nodiscard]] const policies::chaos::scenario& scenario() const { return scenario_; }
  [[nodiscard]] const auto& load() const { return scenario_.load; }
  [[nodiscard]] policies::chaos::chance& chance() { return chance_; }
  [[nodiscard]] report& results() { return report_; }
  [[nodiscard]] actors::simulation::world& world() { return world_; }
  [[nodiscard]] const actors::simulation::world& world() const { return world_; }
  [[nodiscard]] store_mirror& store() { return store_; }
  [[nodiscard]] const store_mirror& store() const { return store_; }
  /// Returns a number that is unique within the run.
  [[nodiscard]] std::uint64_t next_token() { return ++tokens_; }
  /// Counts an effect of the feature, if the seed has chosen it.
  void took_effect(policies::chaos::feature used);

  [[nodiscard]] std::uint64_t now_ms() const override;
  /// Returns when the workload began, or 0 before that.
  [[nodiscard]] std::uint64_t begin_ms() const { return report_.begin_ms; }
  /// Creates the registers and starts their clients.
  void begin_load();
  void create_registers();
  /// Stops those clients, and cancels all timers except those of `in_any_case_at`.
  void end_load();
  /// Runs the timers and clients that are due.
  void step();
  [[nodiscard]] std::uint64_t next_step_ms() const;

  /// Picks any API server whose process exists, because clients do not know which are healthy. May return null.
  [[nodiscard]] actors::simulation::host* server();
  /// Sends one request. The run does not end before `then`, which gets null if there is no response.
  void send(actors::simulation::host& to, const actors::apiserver::call_ptr& request, caf::timespan timeout,
            std::function<void(const api_reply*)> then);
  /// Retries until an API server responds with a status other than 429 or 5xx.
  void send_with_retries(const actors::apiserver::call_ptr& request, const reply_handler& then);
  /// The same for a valid request, whose rejection is a violation.
  void insist(const actors::apiserver::call_ptr& request, reply_handler then = {});
  void create_object(const actors::apiserver::resource_path& type, json::object object, reply_handler then = {});
  void patch_spec(const actors::apiserver::resource_path& type, const std::string& name, json::object spec,
                  reply_handler then = {});
  void delete_object(const actors::apiserver::resource_path& type, const api::object_key& key);
  /// Schedules a client's next step. The run does not end before it.
  void continue_after(std::uint64_t delay_ms, std::function<void()> action);
  void clients_waiting(std::vector<std::string>& out) const;

  void acknowledged(written write) { done_.push_back(std::move(write)); }
  void check_writes() { hold("writes", verify_writes(store_.merged(), done_, refused_)); }

private:
  [[nodiscard]] register_connection connect() override;

  store_mirror store_;
  actors::simulation::world world_;
};

} // namespace troupe::tools::chaos
