#pragma once
#include "policies/api/object.hpp"
#include "policies/framework/node_record.hpp"
#include <span>

namespace troupe::policies::cluster {

/// Whether a name belongs to a member of the cluster or to one of its hollow nodes. Any other Node is a stock node: it
/// was registered through the API alone, usually by Kubernetes' own kubelet. `node` may be null.
[[nodiscard]] bool is_troupe_node(std::string_view name, const api::object* node, std::span<const node_record> members);

} // namespace troupe::policies::cluster
