#pragma once
#include "policies/api/storage/storage.hpp"
#include <vector>

/// Which volume a claim gets (Kubernetes' FindMatchingVolume).
namespace troupe::policies::volumes {

/// Why the volume that a claim asks for by name will not do, in Kubernetes' words; empty if it will.
[[nodiscard]] std::string_view mismatch(const api::object& claim, const api::object& volume);

/// Whether claim and volume want the same of block device and file system.
[[nodiscard]] bool same_mode(const api::object& claim, const api::object& volume) noexcept;

/// The volume for a claim without one: that which is reserved for it, else the smallest free one that is large enough
/// and has its class, labels and access modes; of these one with few access modes first. Null if there is none.
/// `delayed`: only a reserved one will do, as the rest is for the scheduler to choose.
[[nodiscard]] api::object_ptr best_match(const api::object& claim, const api::object_table& all, bool delayed);

/// All that would do, for the scheduler, which knows what each node reaches: those that are reserved for the claim
/// first, then the free ones by size.
[[nodiscard]] std::vector<api::object_ptr> candidates(const api::object& claim, const api::object_table& all);

} // namespace troupe::policies::volumes
