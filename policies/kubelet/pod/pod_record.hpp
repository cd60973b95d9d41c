#pragma once
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/runtime/interface/config.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::node {

/// Growing pause between tries of one thing, as client-go's flowcontrol.Backoff with the kubelet's numbers: 10 s at
/// first, doubled at each try up to 300 s, and forgotten when nothing happened for 10 minutes.
struct back_off {
  api::duration delay{};      ///< zero: nothing was tried yet
  api::time_point updated{};  ///< the last try

  static constexpr api::duration initial = std::chrono::seconds(10);
  static constexpr api::duration limit = std::chrono::seconds(300);

  /// Notes a try at `now`; `since` is the end of the attempt before, which decides whether the past is forgotten.
  void next(api::time_point now, api::time_point since);
  /// When a new try is due after something failed at `since`; `since` itself where no pause is needed.
  [[nodiscard]] api::time_point due(api::time_point since) const;
  void reset() { *this = {}; }
};

/// A sidecar is an init container with restartPolicy Always: it starts in the order of the init containers, and runs
/// on beside the app containers.
enum class container_kind : std::uint8_t { init, sidecar, app, ephemeral };

struct container_ref {
  corev1::container spec; ///< An ephemeral container has the same fields.
  container_kind kind;
  [[nodiscard]] std::string_view name() const noexcept { return spec.name(); }
};

/// All containers of a pod: init containers and sidecars in order, app containers, ephemeral containers.
[[nodiscard]] std::vector<container_ref> containers_of(corev1::pod pod);
/// The container of that name; `spec` is absent if there is none.
[[nodiscard]] container_ref container_named(corev1::pod pod, std::string_view name);
/// Whether the node took the pod from a file, and not from the API, which says when it made its pods.
[[nodiscard]] bool is_static(corev1::pod pod);
/// "spec.containers{web}", "spec.initContainers{init}", "spec.ephemeralContainers{debug}": of events.
[[nodiscard]] std::string field_path(const container_ref& container);
/// "web_default(uid)": of texts.
[[nodiscard]] std::string pod_text(corev1::pod pod);

enum class run_state : std::uint8_t { created, running, exited };

/// One attempt to run a container, as the runtime tells it.
struct container_run {
  std::string id;
  std::uint32_t attempt = 0;       ///< 0 for the first: the restart count
  run_state state = run_state::created;
  bool replaced = false;           ///< ended for a new image or new resources: it runs again in any case
  std::int32_t exit_code = 0;      ///< 128 + n after signal n
  std::uint32_t pid = 0;           ///< of a running one; 0: not known
  api::time_point created{}, started{}, finished{}; ///< epoch: not yet
  std::optional<api::time_point> ended;             ///< the same as `finished`, by the clock of pauses
  std::string reason, message;     ///< of an exited one
  std::string image_id;            ///< as shown in the status
  std::string image;               ///< as its pod wrote it then; empty: not known
  api::json::object user;          ///< The `user` of its status; empty if unknown.

  /// Records the exit of a run that the runtime no longer knows.
  void mark_lost();
};

/// What the kubelet knows about one container of a pod. Its pauses are measured by a clock that nobody sets.
struct container_record {
  std::optional<container_run> current;  ///< the newest attempt
  std::optional<container_run> previous; ///< the one before, if it ended
  /// `resources` of the spec, as the newest run has them; nothing: not known.
  std::optional<api::json::object> resources;
  api::json::object pod_resources; ///< The pod-level resources from which that run has inherited limits.
  std::string waiting_reason;   ///< why it does not run: "CrashLoopBackOff", "ErrImagePull"; empty: nothing special
  std::string waiting_message;
  bool started = false;         ///< startup probe passed, or running without one
  bool ready = false;           ///< readiness probe passed, or started without one
  bool busy = false;            ///< an operation on it is under way: plans leave it alone
  bool replacing = false;       ///< its run ends for a new image or new resources
  bool hooked = false;          ///< its postStart hook has not ended: it does not count as started
  bool holds_next = false;      ///< it begins with such a hook: containers after it wait for the end of that
  bool stale = false;           ///< its run was in a sandbox that is gone: it does not count as started
  bool is_inherited = false;    ///< Its run began before this kubelet did.
  api::time_point hold_until{}; ///< not tried again before: a failed pull, creation or start
  back_off crash;               ///< between restarts
  back_off pull;                ///< between image pulls
  api::json::array device_health{}; ///< Its `allocatedResourcesStatus`

  [[nodiscard]] bool running() const noexcept { return current && current->state == run_state::running; }
  [[nodiscard]] bool exited() const noexcept { return current && current->state == run_state::exited; }
};

/// What the kubelet knows about one pod.
struct pod_record {
  std::string runtime = "troupe";    ///< its name stands before the ids of containers
  std::string sandbox_id;            ///< newest sandbox; empty: none was made
  std::uint32_t sandbox_attempts = 0;///< sandboxes made so far
  bool sandbox_ready = false;
  bool sandbox_busy = false;         ///< it is being made or stopped: plans leave the pod alone
  api::time_point sandbox_hold_until{}; ///< not tried again before
  std::vector<std::string> ips;      ///< of the pod; the node's with host network
  std::vector<std::string> host_ips;
  api::time_point start_time{};      ///< when the kubelet accepted the pod
  bool restarting_all = false;       ///< its containers end, to begin anew together
  std::optional<api::time_point> restarted_all; ///< when they did so last, by the clock of pauses
  std::string resize_reason, resize_message; ///< why containers do not have what their pod asks for; empty: they have
  std::string resize_error;          ///< Why the runtime could not apply the last resize.
  std::optional<api::json::object> resources; ///< The pod-level resources in effect; nothing before the first sandbox.
  std::optional<oci::resources> limits;       ///< Of the pod's cgroup; nothing if unknown.
  bool ending = false;               ///< it is being deleted: nothing starts any more
  std::string reason, message;       ///< of a pod that the kubelet rejected or evicted: it has failed
  std::map<std::string, container_record, std::less<>> containers;

  /// The record of a container, or an empty one.
  [[nodiscard]] const container_record& of(std::string_view name) const;
  /// Notes when runs ended by the clock of pauses, `steady`, once for each. What ended in the future, because the wall
  /// clock was set since, ended now.
  void note_ends(api::time_point wall, api::time_point steady);
};

} // namespace troupe::policies::node
