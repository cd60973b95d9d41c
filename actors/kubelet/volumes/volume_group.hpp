#pragma once
#include "policies/kubelet/volumes/claimed_volume.hpp"
#include <cstdint>
#include <string>

namespace troupe::actors::kubelet {

/// Gives all that is in a volume to a group, which may then do there what the owner may; throws with a text for users.
/// A change cut short is made whole by the next one.
void give_to_group(const std::string& root, std::int64_t group, policies::node::group_change change);

} // namespace troupe::actors::kubelet
