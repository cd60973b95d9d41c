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

} // namespace troupe::policies::kubectl
