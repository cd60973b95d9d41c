#pragma once
#include "policies/api/object.hpp"
#include "policies/framework/components.hpp"
#include <string>
#include <string_view>

/// A term lasts from the acquisition of a Lease until its next acquisition, its release or its deletion.
/// docs/internals/decisions.md#fencing explains how the store enforces it.
namespace troupe::policies::election {

inline constexpr std::string_view lease_namespace = "kube-system";

// These are query options, because API servers of earlier releases ignore unknown ones.
/// On a write: the term that must still be current when the write commits.
inline const std::string term_option = "troupeTerm";
/// On a get of the Lease: fences earlier terms in all shards. The response's warnings are the types whose shard did
/// not respond.
inline const std::string fence_option = "troupeFence";

/// Identifies the term that a Lease describes. A renewal does not change it. Empty if the Lease has no holder.
[[nodiscard]] std::string term_of(const api::json::object& lease);
/// The name of the Lease that a term belongs to.
[[nodiscard]] std::string_view lease_of(std::string_view term);
/// The component that a Lease elects, or null.
[[nodiscard]] const cluster::component_info* elected_by(const api::object_key& lease);
/// The store key that changes when a term ends. It contains the shard, because a restore merges all shards.
[[nodiscard]] std::string term_key(std::string_view lease, std::uint32_t shard);

} // namespace troupe::policies::election
