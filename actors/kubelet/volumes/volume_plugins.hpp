#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::kubelet {

struct volume_plugins_state {
  static inline const char* name = "volume_plugins";
};

/// One plugin that stands for two: volumes of drivers, and those that programs of the host mount.
volume_plugin_actor::behavior_type volume_plugins(stateful<volume_plugins_state, volume_plugin_actor::base>* self,
                                                  const volume_plugin_actor& drivers, const volume_plugin_actor& host);

} // namespace troupe::actors::kubelet
