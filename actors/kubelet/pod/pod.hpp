#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/streams/interface.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/pod/pod_claims.hpp"
#include "actors/kubelet/pod/pod_sources.hpp"
#include "actors/kubelet/pod/pod_volumes.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/probe.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include <caf/event_based_actor.hpp>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// Owns one pod from its sandbox to its removal. Untyped, as only its kubelet, the runtime and itself talk to it:
///   (changed_atom, object_handle)            the pod as it shall be; a null handle: it is gone from the API
///   (changed_atom)                           a config map or secret that it uses changed
///   (event_atom, shared<container_event>)    from the runtime
///   (open_atom, shared<streams::request>, actor client) → actor: a session
///   (stop_atom, std::string why)             the node has no room for it any more
///   (tick_atom, …), (retry_atom), (stats_atom)  its own timers
/// It quits when nothing of the pod is left on the node and in the API.
struct pod_state {
  static inline const char* name = "pod";
  using self_pointer = stateful<pod_state>*;
  explicit pod_state(self_pointer s) : self(s) {}
  using check_done = std::function<void(bool success, bool errored, const std::string& output)>;

  // pod.cpp
  void begin(const std::vector<runtime::sandbox_status>& sandboxes, const std::vector<runtime::container_status>& runs);
  void desired(const object_handle& fresh);
  void happened(const runtime::container_event& event);
  void sync();
  void wake_at(api::time_point when);
  void wake_in(api::duration pause);
  void woken(std::uint64_t generation);
  caf::result<caf::actor> open(const shared<streams::request>& request, const caf::actor& client);
  void event(bool warning, std::string_view reason, std::string message, std::string_view container = {}) const;
  [[nodiscard]] api::time_point now() const { return ctx->env->now(); }
  /// The clock of pauses: a wall clock that is set must not make them longer. Its times mean nothing to others.
  [[nodiscard]] api::time_point steady_now() const;
  [[nodiscard]] policies::node::container_record& record_of(const std::string& container);
  [[nodiscard]] policies::node::pod_facts facts() const { return {record.ips, record.host_ips, &ctx->allocatable}; }
  [[nodiscard]] corev1::pod view() const { return *pod; }
  [[nodiscard]] std::string directory() const;
  [[nodiscard]] runtime::client cri() const { return {self->core(), ctx->config.runtime, ctx->config.runtime_timeout}; }
  [[nodiscard]] apiserver::user node_user() const;
  response_of<shared<apiserver::reply>> call_api(const shared<apiserver::call>& call) const;

  // pod_sandbox.cpp
  void make_sandbox();
  task<> start_sandbox();
  task<std::string> prepare_sandbox();
  task<std::string> runtime_handler();
  task<> run_sandbox(std::string handler);
  void retire_sandbox();
  void sandbox_broke(const std::string& id);
  void stop_sandbox();

  // pod_run.cpp: runs, hooks and sessions of containers
  void running(const std::string& container, policies::node::container_run run);
  void exited(const std::string& container, policies::node::container_run run);
  void count_as_started(const std::string& container);
  void run_hook(const std::string& container);
  void hook_ended(const std::string& container, const runtime::container_id& id, bool success);
  void look_at(const std::string& container, const runtime::container_id& id);
  void run_check(const policies::node::check& what, const policies::node::container_run& run, api::duration timeout,
                 check_done done);

  // pod_probe.cpp
  struct probe_job {
    std::string container, run_id;
    policies::node::probe_kind kind;
    policies::node::probe_spec spec;
    policies::node::probe_fold fold;
    std::optional<api::time_point> previous; ///< when the last one began
    std::optional<api::time_point> soon;     ///< to be repeated then, before the period is over
  };
  void begin_probes(const std::string& container);
  void arm_probe(const probe_job& job);
  void probe(const std::string& run_id, std::uint32_t kind);
  void probed(const std::string& run_id, policies::node::probe_kind kind, bool success, bool errored,
              const std::string& output);
  [[nodiscard]] probe_job* find_probe(const std::string& run_id, policies::node::probe_kind kind);

  // pod_restart.cpp, pod_resize.cpp
  void restart_all(const std::vector<std::string>& running);
  void resize();
  void give_resources();
  void hold_resize(std::int64_t generation);

  // pod_stop.cpp
  void end_step();
  void stop_container(const std::string& container, std::int64_t grace, std::string text);
  void kill_container(const std::string& container, const runtime::container_id& id, std::uint32_t grace);
  task<> clean_up();
  void remove_object();
  void take_leave();

  // pod_evict.cpp, pod_report.cpp
  void arm_usage(caf::timespan pause);
  void look_at_usage();
  void evict(std::string message);
  /// The machine goes down: the pod has to end in this time.
  void end_with_machine(std::int64_t seconds);
  void admit();
  void look_at_deadline();
  void report();
  void write_status(api::json::object status);

  self_pointer self;
  node_context_ptr ctx;
  caf::actor kubelet;
  object_handle pod;                       ///< the newest version known
  policies::node::pod_record record;
  std::optional<policies::node::refusal> misfit; ///< why it cannot be on this node beside the other pods
  std::vector<probe_job> probes;           ///< of running containers
  std::set<std::string> stopping;          ///< containers that were told to stop
  std::map<std::string, std::string> unpulled; ///< by container: the image whose pull has failed
  pod_sources sources{*this};
  pod_claims claims{*this};
  pod_volumes volumes{*this};
  api::time_point begun{};
  api::time_point seen_since{};            ///< the same by the clock of pauses
  api::time_point wake{};                  ///< next planned wake-up, by the clock of pauses; epoch: none
  std::uint64_t wake_generation = 0;
  std::int64_t ending_grace = -1;          ///< seconds of the stop under way
  std::int64_t grace_max = std::numeric_limits<std::int64_t>::max(); ///< seconds that the machine leaves it
  bool gone = false;                       ///< the API has no such pod any more
  bool usage_armed = false;                ///< the timer for `look_at_usage` runs
  bool resizing = false;                   ///< other limits are on their way to the runtime
  api::time_point resize_hold_until{};     ///< not tried again before: a failed resize
  std::int64_t resize_refused = 0;         ///< generation of the pod that it was
  bool writing = false;                    ///< a status write is under way
  bool finishing = false, cleaned = false; ///< clean-up is under way, is done
  claims_return devices_return{};          ///< of its resource claims
  api::duration write_pause{};             ///< after the last failed write
};

caf::behavior pod(pod_state::self_pointer self, node_context_ptr ctx, caf::actor kubelet, object_handle object,
                  std::vector<runtime::sandbox_status> sandboxes, std::vector<runtime::container_status> runs,
                  std::optional<policies::node::refusal> misfit);

/// The policies' view of a runtime's container status.
[[nodiscard]] policies::node::container_run run_of(const runtime::container_status& status);
/// A policies' time of the runtime's microseconds.
[[nodiscard]] api::time_point time_of(std::int64_t us);
/// The text for a user: an error's context, or its sentence where it has none.
[[nodiscard]] std::string user_text(const caf::error& e);

} // namespace troupe::actors::kubelet
