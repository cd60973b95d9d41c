#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"

/// Errors on which another host or a command acts. Each travels as a code beside its message, so that the message can
/// change. The codes' names are part of the protocol between hosts.
namespace troupe::policies {

enum class peer_error : std::uint8_t {
  other,
  node_removed,
  node_cloned,       ///< Another process runs with the caller's identity.
  unsupported_query, ///< The host runs an older release.
  untrusted_caller,  ///< The host does not know the caller as a control-plane node.
  no_store,
  not_a_member,     ///< The host has a store, but not the requested shard.
  waiting_for_store ///< The operation has changed nothing, and the caller should repeat it.
};

/// Adds the code to a Status, as one of its causes.
[[nodiscard]] api::status with_code(api::status rejection, peer_error code);
/// Returns the report of an inspector whose query has failed.
[[nodiscard]] api::json::object error_report(std::string_view message, peer_error code);

/// Reads the code of a Status or of an inspector's report, also from a release that sends none.
[[nodiscard]] peer_error peer_error_in(const api::json::value& document);

} // namespace troupe::policies
