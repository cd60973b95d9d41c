#pragma once
#include "actors/kubelet/device_plugins.hpp"
#include "net/devices/plugin.pb.h"
#include "policies/api/json.hpp"

namespace troupe::actors::devices {

/// What a plugin says to an allocation, as it is kept.
[[nodiscard]] api::json::object document_of(const ::v1beta1::ContainerAllocateResponse& answer);
/// Adds what such a document says to what the container gets.
void add_answer(const api::json::object& document, kubelet::device_grant& to);

} // namespace troupe::actors::devices
