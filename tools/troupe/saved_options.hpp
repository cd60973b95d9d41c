#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "policies/api/json.hpp"
#include <string>
#include <tl/expected.hpp>

/// The node options that cluster.json keeps from one start to the next.
namespace troupe::tools {

/// Contains only the options that are set.
[[nodiscard]] api::json::object encode_options(const actors::cluster::node_options& options);
[[nodiscard]] actors::cluster::node_options decode_options(const api::json::object& document);

/// Overrides the saved options of an existing node with those in `given`. Fails if `given` changes the cluster's
/// network or the node's taints, which a restart cannot apply.
[[nodiscard]] tl::expected<void, std::string> update_options(actors::cluster::cluster_config& saved,
                                                             const actors::cluster::cluster_config& given);

} // namespace troupe::tools
