#pragma once
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include <cstdint>
#include <string>

namespace troupe::actors::kubelet {

/// Gives all that is in a volume to a group, which may then do there what the owner may; throws with a text for users.
/// A change cut short is made whole by the next one.
void give_to_group(const std::string& root, std::int64_t group, policies::node::group_change change);

/// A slow change can outlast the request for it. It is then recorded in the pod's directory, so that the retry of the
/// request does not repeat it.
void give_to_group(const std::string& root, const volume_use& use,
                   std::chrono::seconds slow = std::chrono::seconds(10));

} // namespace troupe::actors::kubelet
