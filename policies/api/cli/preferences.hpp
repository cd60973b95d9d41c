#pragma once
#include "policies/api/cli/flags.hpp"

/// The kuberc file: aliases, flag defaults and the policy for credential plugins. Errors are thrown as a `failure`.
namespace troupe::policies::kubectl {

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
