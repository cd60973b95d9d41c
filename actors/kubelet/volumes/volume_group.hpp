#pragma once
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include <cstdint>
#include <stop_token>
#include <string>

namespace troupe::actors::kubelet {

/// Gives all that is in a volume to a group, which may then do there what the owner may; throws with a text for users.
/// A change cut short is made whole by the next one.
void give_to_group(const std::string& root, std::int64_t group, policies::node::group_change change,
                   const std::stop_token& stop = {});

/// A slow change can outlast the request for it. It is then recorded in the pod's directory, so that the retry of the
/// request does not repeat it.
void give_to_group(const std::string& root, const volume_use& use, const std::stop_token& stop = {},
                   std::chrono::seconds slow = std::chrono::seconds(10));

} // namespace troupe::actors::kubelet
