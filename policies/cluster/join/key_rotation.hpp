#pragma once
#include "policies/api/status.hpp"
#include "policies/framework/node_record.hpp"
#include <array>
#include <set>
#include <string_view>
#include <vector>

/// Decides how a new version of the cluster's keys spreads. The node records hold all progress, so any API server can
/// continue a rotation.
namespace troupe::policies::joining {

/// A key is replaced in steps, and every node completes one step before the next begins. Nodes therefore never use a
/// key that another node does not trust.
enum class key_action : std::uint8_t { add, use, drop };
enum class key_kind : std::uint8_t { authority, service_account, encryption };

struct rotation_step {
  std::string_view name;
  key_kind key;
  key_action action;
  bool affects_all_nodes; ///< Otherwise it affects only API server hosts.
  std::string_view description;
};

/// The steps of one key are consecutive. The store itself switches encryption keys, and old secrets stay for backups.
inline constexpr std::array<rotation_step, 7> rotation_steps{{
    {"add-ca", key_kind::authority, key_action::add, true, "Trusting the new CA"},
    {"use-ca", key_kind::authority, key_action::use, true, "Issuing certificates from the new CA"},
    {"drop-ca", key_kind::authority, key_action::drop, true, "Removing the old CA"},
    {"add-service-account-key", key_kind::service_account, key_action::add, false, "Trusting the new key"},
    // A kubelet requests new tokens for its pods when it restarts.
    {"use-service-account-key", key_kind::service_account, key_action::use, true, "Issuing tokens from the new key"},
    {"drop-service-account-key", key_kind::service_account, key_action::drop, false, "Removing the old key"},
    {"add-encryption-secret", key_kind::encryption, key_action::add, false, "Distributing the new secret"},
}};

/// Returns null for an unknown name.
[[nodiscard]] const rotation_step* find_step(std::string_view name);
/// Returns the step that must follow `name`, or null if `name` ends a rotation.
[[nodiscard]] const rotation_step* step_after(std::string_view name);
/// Returns the key's name as an argument of `troupe rotate`.
[[nodiscard]] std::string_view key_name(key_kind key);

struct key_rollout {
  cluster::key_version version;              ///< The newest one that an API server host has or is about to create
  std::vector<cluster::node_record> pending; ///< The nodes that must still apply it, in the order of their restarts
};
[[nodiscard]] key_rollout rollout_of(const std::vector<cluster::node_record>& nodes);

/// Returns the record of the API server host `creator` with the instruction to create the next version.
[[nodiscard]] api::result<cluster::node_record> begin_step(const std::vector<cluster::node_record>& nodes,
                                                           std::uint64_t creator, const rotation_step& step,
                                                           std::int64_t now_seconds);

/// Returns the records of the nodes that may restart now, with that instruction. Control-plane nodes restart one at a
/// time, and only while all members of the store are `reachable`. A tenth of the other nodes restart together.
[[nodiscard]] api::result<std::vector<cluster::node_record>>
next_restarts(const std::vector<cluster::node_record>& nodes, const std::set<std::uint64_t>& reachable);

/// Fails if the restart of a control-plane node could cost the store its quorum.
[[nodiscard]] api::result<void> check_store_members(const std::vector<cluster::node_record>& nodes,
                                                    const std::set<std::uint64_t>& reachable);

} // namespace troupe::policies::joining
