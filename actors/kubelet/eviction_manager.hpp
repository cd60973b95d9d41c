#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/disk.hpp"
#include "actors/kubelet/messages.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/kubelet/images/image_gc.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/runtime/interface/usage.hpp"
#include "policies/text/error.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

struct eviction_config {
  std::function<policies::metrics::machine_usage()> machine;
  std::vector<policies::node::eviction_threshold> thresholds;
  std::int64_t images_high = 85, images_low = 80; ///< percent of the disk: images go above the one, down to the other
  /// The names of images that cannot be pulled again. May be null.
  std::function<error_or<std::set<std::string>>()> pinned_images;
  runtime::handles runtime;
  disk_actor disk;
  std::string pods_dir;
  caf::timespan interval = std::chrono::seconds(10);
  caf::timespan timeout = std::chrono::minutes(2);
};

/// Watches the host's free resources. It removes unused images, reports node pressure to the kubelet, and requests an
/// eviction when nothing else helps.
struct eviction_manager_state {
  static inline const char* name = "eviction_manager";
  using self_pointer = stateful<eviction_manager_state, task_actor::base>*;
  explicit eviction_manager_state(self_pointer s) : self(s) {}

  [[nodiscard]] runtime::client cri() const { return {self->core(), config.runtime, config.timeout}; }
  [[nodiscard]] pod_control_client owner() const { return {self->core(), kubelet, config.timeout}; }
  void look();
  /// Runs `steps`, during which the manager is busy.
  task<> relieve(task<> steps);
  task<> track_images(std::set<std::string> pinned);
  task<> track_images_in_background();
  task<> collect_images(std::uint64_t bytes);
  task<> evict_for(policies::node::shortage s);
  self_pointer self;
  environment_ptr env;
  pod_control_actor kubelet;
  eviction_config config;
  policies::node::node_pressure pressure;
  policies::node::image_gc images;
  bool busy = false, tracking = false;
  bool cleared = false;    ///< Unused images were removed since the shortage began and since the last eviction.
  std::string last_victim; ///< The UID of the pod that was evicted last.
  api::time_point last_eviction{};
  std::uint64_t images_removed = 0, pods_evicted = 0;
};

task_actor::behavior_type eviction_manager(eviction_manager_state::self_pointer self, environment_ptr env,
                                           pod_control_actor kubelet, eviction_config config);

} // namespace troupe::actors::kubelet
