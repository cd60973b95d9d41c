#pragma once
#include "actors/framework/base/message.hpp"
#include "policies/api/object.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <vector>

namespace troupe::actors::kubelet {

/// Pods of a node that have not ended, as the API has them.
using pod_list = std::vector<api::object_ptr>;

} // namespace troupe::actors::kubelet

// Only sent inside of a process: a kubelet has its helpers beside it.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::pod_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::pod_list>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::policies::node::node_pressure)
