#pragma once
#include "policies/text/error.hpp"
#include "tools/inspect/settings.hpp"

namespace troupe::tools::inspect {

/// Whom to ask, and as whom, where a user wants a node itself instead of an API server: one that --direct names, or the
/// worker whose data directory --data-dir is. Nothing where he wants an API server. The error is a sentence.
[[nodiscard]] error_or<std::optional<endpoint>> direct_endpoint(const inspect_settings& s);

/// Returns the link port of the node that runs in `data_dir`, with a certificate from that directory.
[[nodiscard]] error_or<endpoint> local_endpoint(const std::string& data_dir);

/// Longer than an inspector waits for the others, so that who is silent does not take the answers of the rest along.
inline constexpr std::chrono::seconds usual_patience{8};

/// A client for `/troupe/v1/inspect/`: of an API server, or of a node's port for other nodes.
[[nodiscard]] error_or<std::unique_ptr<api_client>> open_inspector(const inspect_settings& s,
                                                                   std::chrono::milliseconds patience = usual_patience);
/// The same, but always of an API server.
[[nodiscard]] error_or<std::unique_ptr<api_client>> open_api(const inspect_settings& s,
                                                             std::chrono::milliseconds patience = usual_patience);

/// What the user is told. Where nobody has answered: how to ask a node without an API server.
[[nodiscard]] std::string in_words(const api_error& why, const inspect_settings& s);

/// Returns the response, or throws a `command_error` with the text of `in_words`.
api::json::object response_of(api_result<api::json::object> result, const inspect_settings& s);

/// If the actor is given by name, returns the settings with its ID and node instead. Throws a `command_error`.
[[nodiscard]] inspect_settings with_actor_id(api_client& cluster, inspect_settings s);

/// Returns the path of the selected actor, followed by a verb such as "/restart". Throws a `command_error`.
[[nodiscard]] std::string path_of(api_client& cluster, const inspect_settings& s, std::string_view verb);

} // namespace troupe::tools::inspect
