#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/timers.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/kubelet/disk.hpp"
#include "actors/kubelet/oom_reporter.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/kubelet/stats/node_stats.hpp"
#include "policies/kubelet/stats/start_delays.hpp"
#include "policies/kubelet/stats/throttling.hpp"
#include "policies/kubelet/stats/wall_clock.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::actors::kubelet {

using add_volume_atom = caf::atom_constant<caf::atom("add_volume")>;
using remove_volume_atom = caf::atom_constant<caf::atom("rm_volume")>;
using observe_start_atom = caf::atom_constant<caf::atom("obs_start")>;
using end_start_atom = caf::atom_constant<caf::atom("end_start")>;

/// Measures a node and its pods: CPU time now and then, so that it knows rates, and the rest when somebody asks.
using meter_actor = caf::typed_actor<
    /// A page with figures, by path and query: code, type and text of the answer.
    caf::replies_to<read_atom, std::string>::with<std::uint32_t, std::string, std::string>,
    /// The figures as objects of metrics.k8s.io.
    caf::replies_to<stats_atom>::with<std::string>,
    /// A pod has mounted a PVC: the pod's UID, the volume's name, the PVC's name and the path.
    caf::reacts_to<add_volume_atom, std::string, std::string, std::string, std::string>,
    /// The pod with this UID has unmounted the volume with this name.
    caf::reacts_to<remove_volume_atom, std::string, std::string>,
    /// Between these messages, the throttling of the pod with this UID and the host's pressure are added to the trace.
    caf::reacts_to<observe_start_atom, std::string>, caf::reacts_to<end_start_atom, std::string>>;

struct meter_config {
  std::string node;
  std::int64_t milli_cpu = 0, memory_bytes = 0;
  runtime::handles runtime;
  std::function<policies::metrics::machine_usage()> machine; ///< null: the machine uses what its pods use
  disk_actor disk;                                           ///< null: the volumes of claims are not looked at
  caf::timespan interval{0};                                 ///< 0: it measures only when it is asked
  caf::timespan runtime_timeout = std::chrono::seconds(10);
  caf::timespan fresh = std::chrono::seconds(1); ///< so long a measurement serves the next question
};

struct meter_state {
  static inline const char* name = "meter";
  using self_pointer = stateful<meter_state, meter_actor::base>*;
  explicit meter_state(self_pointer s) : self(s) {}

  using measured = std::shared_ptr<const policies::metrics::node_stats>;
  using on_measured = std::function<void(const measured&)>; ///< null: the runtime does not answer
  void measure(runtime::detail wanted, on_measured then);
  [[nodiscard]] runtime::client cri() const { return {self->core(), config.runtime, config.runtime_timeout}; }
  task<> collect();
  task<> add_images(policies::metrics::node_stats& result);
  task<> add_volumes(policies::metrics::node_stats& result);
  void finish(runtime::detail wanted, const measured& result);
  bool clock_was_set();
  [[nodiscard]] std::int64_t now_us() const { return env->now().time_since_epoch().count(); }
  [[nodiscard]] std::int64_t steady_us() const;
  [[nodiscard]] std::shared_ptr<policies::metrics::node_stats>
  assemble(const runtime::inventory& all, const std::vector<runtime::container_usage>& used);
  caf::result<std::uint32_t, std::string, std::string> page(const std::string& target);
  caf::result<std::string> objects();
  void observe_start(const std::string& uid);
  void schedule_start_sample();
  void sample_starts();

  struct mounted_claim {
    std::string volume, claim, path;
  };
  struct question {
    runtime::detail wanted;
    on_measured then;
  };
  struct traced_start {
    tracing::context cause;
    policies::metrics::start_delays delays;
  };
  self_pointer self;
  std::map<std::string, traced_start> starts; ///< By pod UID
  actor_timer start_timer{self->core(), "sample_starts", [this] { sample_starts(); }};
  environment_ptr env;
  meter_config config;
  std::map<std::string, std::map<std::string, mounted_claim>> claims; ///< By pod UID and volume name
  std::set<std::string> unresponsive; ///< The subjects of pods with a volume that could not be measured.
  policies::metrics::cpu_rates rates; ///< by the steady clock
  policies::metrics::throttling_tracker throttling;
  policies::metrics::wall_clock wall;
  oom_reporter oom_kills;
  std::vector<question> waiting;
  bool busy = false;
  measured last;
  std::int64_t last_us = 0; ///< by the steady clock
  runtime::detail last_detail{};
};

meter_actor::behavior_type meter(meter_state::self_pointer self, environment_ptr env, meter_config config);

} // namespace troupe::actors::kubelet
