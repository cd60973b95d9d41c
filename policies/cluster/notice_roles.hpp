#pragma once
#include "policies/framework/health/fitness_notice.hpp"
#include <optional>
#include <string>
#include <string_view>

/// Compatibility with release 0.3, which publishes a notice by offering a role named `fitness/NODE/NOTICE`.
namespace troupe::policies::cluster {

/// A control-plane node offers roles with this prefix to all peers. Older releases ignore those that they do not know.
inline constexpr std::string_view notice_role_prefix = "fitness/";

[[nodiscard]] std::string notice_role(const health::fitness_notice& notice);
/// Returns nothing unless `notice_role` gives exactly this name.
[[nodiscard]] std::optional<health::fitness_notice> parse_notice_role(std::string_view role);

/// A control-plane node offers this role if it accepts notices as messages. An older server would log a worker's offer
/// as a warning, so a worker shows its support by sending such a message.
[[nodiscard]] std::string notice_messages_role(std::uint64_t node);

} // namespace troupe::policies::cluster
