#pragma once
#include "policies/api/status.hpp"
#include "policies/framework/health/problems/node_must_rejoin.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/error.hpp"
#include <array>
#include <set>
#include <string>
#include <string_view>
#include <vector>

/// Decides how a new version of the cluster's keys spreads. The node records hold all progress, so any API server can
/// continue a rotation.
namespace troupe::policies::joining {

/// A key is replaced in steps, and every online node completes one step before the next begins. Nodes therefore never
/// use a key that another online node does not trust.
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
    // A kubelet requests new tokens for its pods when it loads new keys.
    {"use-service-account-key", key_kind::service_account, key_action::use, true, "Issuing tokens from the new key"},
    {"drop-service-account-key", key_kind::service_account, key_action::drop, false, "Removing the old key"},
    {"add-encryption-secret", key_kind::encryption, key_action::add, false, "Distributing the new secret"},
}};

/// Returns null for an unknown name.
[[nodiscard]] const rotation_step* find_step(std::string_view name);
/// Returns the step that must follow `name`, or null if `name` ends a rotation.
[[nodiscard]] const rotation_step* step_after(std::string_view name);
/// Returns the step that starts to undo the rotation, or null if `name` cannot be undone. A repeated `use` swaps the
/// keys back, and `drop` removes the key that does not sign. Releases that cannot cancel thus follow a cancellation.
[[nodiscard]] const rotation_step* step_undoing(std::string_view name);
/// Returns the key's name as an argument of `troupe rotate`.
[[nodiscard]] std::string_view key_name(key_kind key);

struct key_rollout {
  cluster::key_version version;              ///< The newest one that an API server host has or is about to create
  std::vector<cluster::node_record> pending; ///< The nodes that must still apply it, in order; without deferred ones
};
[[nodiscard]] key_rollout rollout_of(const std::vector<cluster::node_record>& nodes);

/// Returns the record of the API server host `creator` with the instruction to create the next version.
[[nodiscard]] api::result<cluster::node_record> begin_step(const std::vector<cluster::node_record>& nodes,
                                                           std::uint64_t creator, const rotation_step& step,
                                                           std::int64_t now_seconds);

/// Like `begin_step` for the step that undoes the current one, which need not be complete. If `creator` lacks the
/// current version, the record instructs it to get that first.
[[nodiscard]] api::result<cluster::node_record> begin_cancellation(const std::vector<cluster::node_record>& nodes,
                                                                   std::uint64_t creator, std::int64_t now_seconds);

struct rollout_options {
  std::set<std::uint64_t> reachable{}; ///< The members of the store that respond
  std::set<std::uint64_t> offline{};   ///< The nodes that have had no link for a while
  bool revoke = false;                 ///< Do not wait for offline workers that could not catch up.
  bool canceled = false;
};

/// Returns the changed records of the nodes that get the newest version next, and of the offline workers that get it
/// when they return. Control-plane nodes go one at a time. One that must restart for this waits until all members of
/// the store are reachable.
[[nodiscard]] api::result<std::vector<cluster::node_record>>
next_updates(const std::vector<cluster::node_record>& nodes, const rollout_options& options);

/// Returns the changed records of the workers that have missed the current step, which may then not catch up.
[[nodiscard]] std::vector<cluster::node_record> revoke_deferred(const std::vector<cluster::node_record>& nodes);

/// Whether all API server hosts have reported `key_status::reloads`.
[[nodiscard]] bool servers_reload_keys(const std::vector<cluster::node_record>& nodes);
/// Whether a rotation has continued without this member, and it has not caught up.
[[nodiscard]] bool is_behind(const cluster::node_record& node);
[[nodiscard]] bool is_revoked(const cluster::node_record& node);

/// Decides whether a member that has proved only its private key gets a certificate from an API server with the key
/// version `served`. The code `revoked_code` means that it must join again.
[[nodiscard]] api::result<void> check_catch_up(const cluster::node_record& node, std::int64_t served);
inline constexpr int revoked_code = 410;
inline constexpr std::string_view rejoin_advice = health::node_must_rejoin.fix;

/// Fails if the restart of a control-plane node could cost the store its quorum.
[[nodiscard]] api::result<void> check_store_members(const std::vector<cluster::node_record>& nodes,
                                                    const std::set<std::uint64_t>& reachable);

/// The keys that an API server host has besides those that it signs with. They are stored as a second PEM block in
/// `ca.key`, so every backup, join response and copy of that file includes them.
struct keyring {
  cluster::key_version version;
  /// PEM. During a rotation, these are the new key until it is used, and then the old key.
  std::string other_authority_key, other_service_account_key;
  /// PEM, newest first. Each is the certificate of a CA, signed by its predecessor.
  std::vector<std::string> cross_certificates;
  /// Random bytes, oldest first. The keys of the store derive from them.
  std::vector<std::string> encryption_secrets;
  /// One for each former CA key. They decrypt old backups whose encryption keys derive from that key.
  std::vector<std::string> former_encryption_roots;
  /// Like `cross_certificates`, but also those that TLS would reject. They lead a returning worker to the current CA.
  std::vector<std::string> successions{};
  bool canceled = false; ///< The step of `version` is part of undoing a rotation.
  bool operator==(const keyring&) const = default;
};

/// Returns the PEM block, or an empty string for an empty keyring.
[[nodiscard]] std::string keyring_pem(const keyring& keys);
/// Returns an empty keyring if the text has no such block.
[[nodiscard]] error_or<keyring> find_keyring(std::string_view pem);

} // namespace troupe::policies::joining
