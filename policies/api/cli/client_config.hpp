#pragma once
#include "policies/api/cli/flags.hpp"

namespace troupe::policies::kubectl {

struct config_file {
  std::string path;
  json::value content; ///< null if the file is not there
};

/// Several kubeconfigs as one: the first to name a cluster, context or user, or the current context, counts. Entries
/// are sorted by name. With `resolve`, names of files count from the folder of their kubeconfig.
[[nodiscard]] json::value merge_configs(const std::vector<config_file>& files, bool resolve);

/// The entries that a command works with, with the flags laid over them.
struct chosen_context {
  json::value cluster, user;
  std::string ns; ///< empty if neither flag nor context names one
  std::string user_name{};
  json::value preferences{}; ///< The kuberc, which can restrict credential plugins.
  bool stdin_in_use = false; ///< The command reads its input, so a credential plugin must not.
};
/// Throws a `failure` if a flag names what is not there.
[[nodiscard]] chosen_context choose_context(view config, const arguments& flags);

// The kuberc file: aliases, flag defaults and the policy for credential plugins. Errors are thrown as a `failure`.

struct parsed_preferences {
  json::value content; ///< In version v1beta1. Null if the file is empty.
  words unknown_fields{};
};
/// Returns the first Preference in a version that this client knows.
[[nodiscard]] parsed_preferences parse_preferences(std::string_view text);
void validate_preferences(view preferences);

/// Returns "--name=value" for each of the options that the user did not type.
[[nodiscard]] words default_flags(view options, const arguments& typed, std::span<const flag* const> known,
                                  std::string_view command);

/// Makes the change that the flags of `kuberc set` describe.
void set_preference(json::value& preferences, const arguments& flags);

} // namespace troupe::policies::kubectl
