#pragma once
#include "policies/text/error.hpp"
#include "tools/troupe/master.hpp"
#include <cstdint>
#include <memory>
#include <string>

namespace troupe::tools::inspect {

/// What the user has asked for. Every subcommand fills its part.
struct inspect_settings {
  cluster_choice where;
  std::optional<endpoint> server; ///< in place of the kubeconfig of `where`
  std::string direct;              ///< HOST:PORT of a node that is asked past all API servers; empty: none
  std::string node;                ///< only this one; empty: all
  bool all = false;                ///< also the inspectors
  double interval_seconds = 1;     ///< between two samples
  std::string sort = "delay";
  std::uint32_t rows = 0;          ///< at most so many; 0: all
  std::uint32_t rounds = 0;        ///< of `top`; 0: until it is ended
  std::string actor;               ///< An ID or a name
  std::string component;           ///< Of `tree`; empty: all
  std::string object, ns;
  std::string from, to, to_namespace, protocol = "TCP"; ///< Of a connection
  bool all_namespaces = false, exit_code = false;
  std::string level;               ///< of logs
  std::string role, type;          ///< of traced messages
  std::uint32_t limit = 1'000;     ///< of messages per second, on each node
  double for_seconds = 0;          ///< 0: until it is interrupted
  std::uint32_t pause_seconds = 60;
  std::uint32_t shard = 0;
  std::string out;                 ///< file for the messages of a mailbox
  std::uint64_t messages_max = 1'000'000;
  std::string group_by = "actor";  ///< Of `top` and `flows`
};
using settings_ptr = std::shared_ptr<inspect_settings>;

// Each runs its subcommand and returns the exit status, or throws a `command_error`.
[[nodiscard]] int show_tree(const inspect_settings& s);
[[nodiscard]] int show_top(const inspect_settings& s);
[[nodiscard]] int show_actor(const inspect_settings& s);
[[nodiscard]] int restart_actor(const inspect_settings& s);
[[nodiscard]] int pause_actor(const inspect_settings& s);
[[nodiscard]] int resume_actor(const inspect_settings& s);
[[nodiscard]] int drain_actor(const inspect_settings& s);
[[nodiscard]] int show_trace(const inspect_settings& s);
[[nodiscard]] int set_log_level(const inspect_settings& s);
[[nodiscard]] int show_components(const inspect_settings& s);
[[nodiscard]] int show_problems(const inspect_settings& s);
[[nodiscard]] int show_memory(const inspect_settings& s);
[[nodiscard]] int show_store(const inspect_settings& s);
[[nodiscard]] int take_snapshot(const inspect_settings& s);
[[nodiscard]] int show_why(const inspect_settings& s);
[[nodiscard]] int show_follow(const inspect_settings& s);

/// Formats a response of `GET actors/ID` as YAML. Its timings and last messages come first, as tables in a comment.
[[nodiscard]] std::string actor_details_text(api::json::object response);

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
