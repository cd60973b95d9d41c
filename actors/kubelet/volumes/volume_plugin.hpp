#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/client.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/base/spawn.hpp"
#include "policies/kubelet/volumes/claimed_volume.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <string>

namespace troupe::actors::kubelet {

using prepare_atom = caf::atom_constant<caf::atom("prepare")>;
using publish_atom = caf::atom_constant<caf::atom("publish")>;
using unpublish_atom = caf::atom_constant<caf::atom("unpublish")>;
using grow_atom = caf::atom_constant<caf::atom("grow")>;

/// A volume for one pod.
struct volume_use {
  policies::node::claimed_volume what;
  api::object_ptr pod;
  std::string directory;   ///< of the pod, for those who mount there
  std::int64_t group = -1; ///< fsGroup; -1: none
  policies::node::group_change change = policies::node::group_change::none;
};

/// Brings volumes to pods. Each step may take long, and may be asked for again, also after a restart of the node: what
/// is done already is fine. Errors are `runtime_failed` with a text for the user.
using volume_plugin_actor = caf::typed_actor<
    /// Makes the volume ready on the node, before the first pod and before each other one.
    caf::reacts_to<prepare_atom, shared<volume_use>>,
    /// For each pod: gives the path of the volume's root, to be bound into containers.
    caf::replies_to<publish_atom, shared<volume_use>>::with<std::string>,
    /// The pod with that directory has ended: what was brought to it goes, also by an earlier process, and volumes that
    /// no other pod uses leave the node.
    caf::reacts_to<unpublish_atom, std::string>,
    /// The volume has become larger while the pod uses it: its file system follows.
    caf::reacts_to<grow_atom, shared<volume_use>>>;

} // namespace troupe::actors::kubelet

// Only sent inside of a process.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::volume_use)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::volume_use>)

namespace troupe::actors::kubelet {

class volume_plugin_client : public basic_client<volume_plugin_actor> {
public:
  using basic_client::basic_client;
  auto prepare(const shared<volume_use>& use) const { return request(prepare_atom::value, use); }
  auto publish(const shared<volume_use>& use) const { return request(publish_atom::value, use); }
  auto unpublish(const std::string& pod_directory) const { return request(unpublish_atom::value, pod_directory); }
  auto expand(const shared<volume_use>& use) const { return request(grow_atom::value, use); }
};

struct volume_plugins_state {
  static inline const char* name = "volume_plugins";
};

/// One plugin that stands for two: volumes of drivers, and those that programs of the host mount.
volume_plugin_actor::behavior_type volume_plugins(stateful<volume_plugins_state, volume_plugin_actor::base>* self,
                                                  const volume_plugin_actor& drivers, const volume_plugin_actor& host);

} // namespace troupe::actors::kubelet
